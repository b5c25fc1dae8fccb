// SPDX-License-Identifier: Apache-2.0
// TLS to a broker that is named by its IP address.
//
// grpc-js always sends the host as the server's name, and Node refuses an address there. So an address travels as a name that
// stands for it, and the certificate is still checked against the address.
import { isIP } from 'node:net';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import type { ChannelOptions } from '@grpc/grpc-js';

const STAND_IN = /^ip-(.+)-address\.invalid$/;

/** The channel's options for a server of the form host:port. */
export function serverNameOptions(server: string): ChannelOptions {
  const host = server.replace(/^\[|\]?:\d+$/g, '');
  return isIP(host) ? { 'grpc.ssl_target_name_override': `ip-${host.replaceAll('.', '-').replaceAll(':', 'x')}-address.invalid` } : {};
}

/** Checks a certificate against a name, or against the address that it stands for. */
export function checkIdentity(name: string, certificate: PeerCertificate): Error | undefined {
  const address = STAND_IN.exec(name)?.[1].replaceAll('-', '.').replaceAll('x', ':');
  return checkServerIdentity(address ?? name, certificate);
}
