// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;

/**
 * Aborts a request that is silent for too long, however long it has run. Any thread.
 *
 * <p>A socket's timeout cannot do that. It does not end a write that blocks. It also cannot tell a
 * silent store from buffers that still drain, or from a store that copies an object. Such work is
 * hidden from the sender, and gets the time of an {@link Allowance}.
 */
final class WatchedHttpClient implements SdkHttpClient {
  private final SdkHttpClient client;
  private final long silenceNanos;
  private final LongSupplier nanoTime;
  private final Allowance uploads = new Allowance();
  private final Allowance copies = new Allowance();
  private final ScheduledThreadPoolExecutor timers;

  WatchedHttpClient(SdkHttpClient client, Duration silence, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.client = client;
    this.silenceNanos = silence.toNanos();
    timers =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread thread = new Thread(task, "object-store-timeouts");
              thread.setDaemon(true);
              return thread;
            });
    timers.setRemoveOnCancelPolicy(true);
  }

  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    return new Exchange(request);
  }

  @Override
  public String clientName() {
    return client.clientName();
  }

  @Override
  public void close() {
    timers.shutdownNow();
    client.close();
  }

  /** One attempt, from the connection to the last byte of the response. */
  private final class Exchange implements ExecutableHttpRequest {
    private final ExecutableHttpRequest inner;
    private final Allowance allowance;
    private final int factor;

    // All that follows is guarded by this.
    private long hiddenBytes;
    private long heardNanos;
    private long longestSilenceNanos;
    private boolean hasEnded;
    private boolean hasTimedOut;
    private @Nullable Future<?> timer;

    Exchange(HttpExecuteRequest request) {
      boolean isCopy = request.httpRequest().firstMatchingHeader("x-amz-copy-source").isPresent();
      allowance = isCopy ? copies : uploads;
      factor = allowance.factor();
      hiddenBytes = isCopy ? Allowance.HIDDEN_BYTES_MAX : 0;
      inner =
          client.prepareRequest(
              HttpExecuteRequest.builder()
                  .request(request.httpRequest())
                  .metricCollector(request.metricCollector().orElse(null))
                  .contentStreamProvider(
                      request.contentStreamProvider().map(this::watched).orElse(null))
                  .build());
    }

    private ContentStreamProvider watched(ContentStreamProvider content) {
      return () -> new Body(content.newStream(), true);
    }

    @Override
    public HttpExecuteResponse call() throws IOException {
      boolean hasBody = false;
      try {
        start();
        HttpExecuteResponse response = inner.call();
        noteResponse(response.httpResponse().isSuccessful());
        AbortableInputStream body = response.responseBody().orElse(null);
        if (body == null) {
          return response;
        }
        hasBody = true;
        return HttpExecuteResponse.builder()
            .response(response.httpResponse())
            .responseBody(AbortableInputStream.create(new Body(body, false), this))
            .build();
      } catch (IOException | RuntimeException e) {
        checkNotTimedOut();
        throw e;
      } finally {
        if (!hasBody) {
          end();
        }
      }
    }

    @Override
    public void abort() {
      end();
      inner.abort();
    }

    private synchronized void start() throws IOException {
      heardNanos = nanoTime.getAsLong();
      try {
        timer = timers.schedule(this::watch, silenceNanos, TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException e) {
        throw new IOException("the client is closed", e);
      }
    }

    private synchronized void noteBytes(long sentBytes) {
      long now = nanoTime.getAsLong();
      longestSilenceNanos = Math.max(longestSilenceNanos, now - heardNanos);
      heardNanos = now;
      hiddenBytes += sentBytes;
    }

    private synchronized void noteResponse(boolean isSuccess) {
      noteBytes(0);
      if (isSuccess) {
        allowance.noteSuccess(hiddenBytes, (double) longestSilenceNanos / silenceNanos);
      }
    }

    private void watch() {
      if (maybeTimeOut()) {
        inner.abort();
      }
    }

    private synchronized boolean maybeTimeOut() {
      if (hasEnded) {
        return false;
      }
      long allowedNanos = (long) (silenceNanos * Allowance.silences(hiddenBytes, factor));
      long leftNanos = allowedNanos - (nanoTime.getAsLong() - heardNanos);
      if (leftNanos > 0) {
        timer = timers.schedule(this::watch, leftNanos, TimeUnit.NANOSECONDS);
        return false;
      }
      hasTimedOut = true;
      allowance.noteTimeout(hiddenBytes, factor);
      return true;
    }

    /** Throws a timeout after an abort, because the aborted connection's errors name no cause. */
    private synchronized void checkNotTimedOut() throws SocketTimeoutException {
      if (hasTimedOut) {
        throw new SocketTimeoutException("the store is silent");
      }
    }

    private synchronized void end() {
      hasEnded = true;
      if (timer != null) {
        timer.cancel(false);
      }
    }

    /**
     * Notes the progress of a body. Each read of a request shows that its last piece was written.
     */
    private final class Body extends FilterInputStream {
      private final boolean isOfRequest;

      Body(InputStream bytes, boolean isOfRequest) {
        super(bytes);
        this.isOfRequest = isOfRequest;
      }

      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        try {
          int count = in.read(into, offset, length);
          noteBytes(isOfRequest ? Math.max(0, count) : 0);
          return count;
        } catch (IOException e) {
          checkNotTimedOut();
          throw e;
        }
      }

      @Override
      public void close() throws IOException {
        try {
          in.close();
        } finally {
          if (!isOfRequest) {
            end();
          }
        }
      }
    }
  }
}
