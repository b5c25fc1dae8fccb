// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.group;

import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.read.ResponseReader;
import dev.almadia.v1.ConsumeCommit;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeLeave;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumePause;
import dev.almadia.v1.ConsumeRecords;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumeResponse;
import dev.almadia.v1.ConsumeResume;
import dev.almadia.v1.ConsumeRevokeDone;
import dev.almadia.v1.ConsumeSeek;
import dev.almadia.v1.Position;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import org.jspecify.annotations.Nullable;

/** One Consume stream, from its opening to its end. */
public final class ConsumeCall implements ClientResponseObserver<ConsumeRequest, ConsumeResponse> {

  /** Hears what the stream brings. */
  public interface Listener {
    /** Something for the member; not that the broker goes away. */
    void received(ConsumeResponse message, String where);

    /** Nothing more comes; null if the member ended it, or left. */
    void ended(@Nullable CallError problem);
  }

  private final Caller caller;

  private final double slowness;
  private final Listener listener;
  private final ResponseReader responses;
  private @Nullable ClientCallStreamObserver<ConsumeRequest> call;

  private boolean opened;
  private boolean leaving;

  /**
   * A stream that is not open yet.
   *
   * @param broker where to open it
   * @param slowness share of the messages after which nothing is read for a while
   */
  public ConsumeCall(Caller caller, int broker, double slowness, Listener listener) {
    this.caller = caller;
    this.responses = new ResponseReader(caller, broker, "Consume");
    this.slowness = slowness;
    this.listener = listener;
  }

  public void open(ConsumeOpen terms) {
    var _ = responses.stub().consume(this);
    send(ConsumeRequest.newBuilder().setOpen(terms));
    responses.listen();
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<ConsumeRequest> started) {
    call = started;
    responses.beforeStart(started);
  }

  private void send(ConsumeRequest.Builder message) {
    ClientCallStreamObserver<ConsumeRequest> open = call;
    if (open != null && responses.isOpen() && !leaving) {
      open.onNext(message.build());
    }
  }

  public void grant(ConsumeCredit.Builder credit) {
    send(ConsumeRequest.newBuilder().setCredit(credit));
  }

  public void commit(ConsumeCommit commit) {
    send(ConsumeRequest.newBuilder().setCommit(commit));
  }

  /** Commits all records of a message, and grants their bytes again. */
  public void finish(ConsumeRecords records) {
    ConsumeCommit.Builder commit = ConsumeCommit.newBuilder();
    commit
        .addOffsetsBuilder()
        .setPartitionSessionId(records.getPartitionSessionId())
        .setNextOffset(records.getNextOffset());
    commit(commit.build());
    grant(ConsumeCredit.newBuilder().setBytes(records.getChargedBytes()));
  }

  public void letGo(long partitionSessionId) {
    send(
        ConsumeRequest.newBuilder()
            .setRevokeDone(
                ConsumeRevokeDone.newBuilder().addPartitionSessionIds(partitionSessionId)));
  }

  void seek(long partitionSessionId, Position.Builder position) {
    send(
        ConsumeRequest.newBuilder()
            .setSeek(
                ConsumeSeek.newBuilder()
                    .setPartitionSessionId(partitionSessionId)
                    .setPosition(position)));
  }

  /** Wants nothing more of a partition, or goes on with it. */
  void pause(long partitionSessionId, boolean paused) {
    ConsumeRequest.Builder message = ConsumeRequest.newBuilder();
    if (paused) {
      message.setPause(ConsumePause.newBuilder().addPartitionSessionIds(partitionSessionId));
    } else {
      message.setResume(ConsumeResume.newBuilder().addPartitionSessionIds(partitionSessionId));
    }
    send(message);
  }

  /** Leaves the group; the stream ends when the broker has done all that it was asked for. */
  void leave() {
    send(ConsumeRequest.newBuilder().setLeave(ConsumeLeave.getDefaultInstance()));
    leaving = true;
  }

  /** Breaks the stream, as a member that dies. */
  public void cancel(String why) {
    responses.cancel(why);
  }

  @Override
  public void onNext(ConsumeResponse message) {
    if (message.hasOpened() == opened) {
      caller
          .world()
          .responseChecks()
          .wrong("a stream is opened first, and once", responses.where() + ": " + message);
    }
    opened = true;
    switch (message.getMessageCase()) {
      case GOING_AWAY -> responses.goingAway(message.getGoingAway().getGraceMs());
      case MESSAGE_NOT_SET -> responses.wrong("a message says something");
      default -> listener.received(message, responses.where());
    }
    responses.readOn(dawdles());
  }

  /**
   * Much may still be on its way to a slow member when the broker has ended the stream. When all
   * clients stop, it takes that at once: how long it would take else is no fault of the broker.
   */
  private boolean dawdles() {
    return !caller.world().isStopping() && caller.random().chance(slowness);
  }

  @Override
  public void onError(Throwable error) {
    end(responses.check(error));
  }

  @Override
  public void onCompleted() {
    if (!leaving) {
      responses.wrong("a membership has no end of its own");
    }
    end(null);
  }

  private void end(@Nullable CallError problem) {
    responses.ended();
    listener.ended(problem);
  }
}
