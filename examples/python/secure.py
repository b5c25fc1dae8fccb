#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Logs in with an API key or a JWT over TLS, and writes a record. usage: secure.py HOST:PORT TOPIC CA_FILE TOKEN_FILE"""
import pathlib
import sys
import almadia

server, topic, ca_file, token_file = sys.argv[1:]

# The file is read for each call, so a renewed token needs no restart.
with almadia.Client(server, ca=ca_file, token=pathlib.Path(token_file).read_text) as client, client.producer() as producer:
    stored = producer.send(topic, "python").result()
    print(f"python: logged in with a token and wrote offset {stored.offset}")
