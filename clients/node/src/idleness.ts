// SPDX-License-Identifier: Apache-2.0
// Decides when a consumer's idleTimeoutMs is over.
import type { Connection } from './connection';
import { AlmadiaError } from './errors';
import * as pb from './generated/v1';
import { type Membership, RESUME_MS } from './membership';

// So often a loop whose time is over asks whether its group has settled.
const SETTLE_MS = 500;
// A group that has no partitions so long after a join reads only topics that do not exist.
const ASSIGN_MS = 3_000;

function isSubscribed({ topics, topicGlob }: pb.ConsumeOpen, topic: string): boolean {
  const pattern = topicGlob.replace(/[^\w-]/g, (sign) => ({ '*': '.*', '?': '.' })[sign] ?? `\\${sign}`);
  return topics.includes(topic) || new RegExp(`^${pattern}$`).test(topic);
}

/** Only a member that has its partitions, and has read them to their ends, can show that there is nothing to read. */
export class Idleness {
  private activeTime = 0;
  private checkTime = 0;

  constructor(
    private readonly connection: Connection,
    private readonly member: Membership,
    private readonly timeoutMs = Infinity,
  ) {}

  /** When `isOver` may next be true. */
  get dueTime(): number {
    return Math.max(this.activeTime + this.timeoutMs, this.checkTime);
  }

  /** The program has just been at work. */
  restart(): void {
    this.activeTime = this.checkTime = performance.now();
  }

  async isOver(isBusy: () => boolean): Promise<boolean> {
    const { assignment, opening } = this.member;
    const now = performance.now();
    if (!this.member.isJoined || isBusy()) [this.activeTime, this.checkTime] = [now, now + SETTLE_MS];
    if (now < this.dueTime) return false;
    this.checkTime = now + SETTLE_MS;
    if (assignment.isIdle() && (await this.isGroupSettled())) return assignment.isIdle() && !isBusy();
    if (now < this.activeTime + this.timeoutMs + this.connection.timeoutMs) return false;
    this.connection.log.warn(
      `the consumer of group '${opening.group}' ends by its idleTimeoutMs, although some partitions are unavailable or wait for a ` +
        'member that is away. They may have unread records',
    );
    return true;
  }

  /** Whether no partition is on its way to this member. That of a crashed member comes after the resume window. */
  private async isGroupSettled(): Promise<boolean> {
    const { assignment, opening } = this.member;
    const [request, deadline] = [pb.GetGroupRequest.create({ group: opening.group }), performance.now() + RESUME_MS];
    try {
      const { group } = await this.connection.call(pb.GroupServiceService.getGroup, request, deadline, { isQuiet: true });
      const owners = group?.members.filter((member) => member.partitions > 0) ?? [];
      return (
        (owners.length > 0 || performance.now() > this.member.openedTime + ASSIGN_MS) &&
        !group?.partitions.some(({ memberId, source }) => !memberId && isSubscribed(opening, source?.topic ?? '')) &&
        group?.state !== pb.GroupState.GROUP_STATE_BALANCING &&
        (owners.find((member) => member.memberId === opening.memberId)?.partitions ?? 0) === assignment.owned.size &&
        !owners.some((member) => member.state === pb.MemberState.MEMBER_STATE_AWAY)
      );
    } catch (error) {
      if (!(error instanceof AlmadiaError)) throw error;
      // A member may lack the permission to ask.
      return !error.isTemporary;
    }
  }
}
