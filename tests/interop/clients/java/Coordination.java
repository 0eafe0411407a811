import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Coordination as a program in Java does it, with jetcd: two workers take turns at a lock and count
 * up under it, two candidates take turns at leading, and a watch is told each count once and in
 * order. It goes on until SIGTERM, whichever members stop meanwhile, and prints a line for each
 * step. Exit status 1: a law is broken, and the last line says which.
 */
public final class Coordination {
  private static final String PREFIX = "clients/java/";
  private static final ByteSequence COUNTER = bytes(PREFIX + "counter");
  private static final long LEASE_S = 20;
  private static final long CALL_S = 30;  // waiting for others included
  private static final long RETRY_MS = 50;
  private static final long LAST_EVENTS_S = 30;

  private final Client client;
  private final Semaphore lockPlace = new Semaphore(1);
  private final Semaphore leaderPlace = new Semaphore(1);
  private volatile boolean stopping;
  private volatile long seen;  // of the counts, by the watch
  private volatile long nextRevision = 1;  // that it has not seen

  private Coordination(Client client) {
    this.client = client;
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private static void broken(String what) {
    System.out.println("BROKEN: " + what);
    Runtime.getRuntime().halt(1);
  }

  private static void pause() {
    try {
      Thread.sleep(RETRY_MS);
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException(interrupted);
    }
  }

  /** The answer, however many members it takes. All that is done here may be done twice. */
  private static <T> T again(Supplier<CompletableFuture<T>> call) {
    while (true) {
      try {
        return call.get().get(CALL_S, TimeUnit.SECONDS);
      } catch (ExecutionException | TimeoutException failed) {
        System.out.println("again: " + failed);
        pause();
      } catch (InterruptedException interrupted) {
        throw new IllegalStateException(interrupted);
      }
    }
  }

  /** In a place for one at a time. */
  private static void alone(Semaphore place, String where, Runnable during) {
    if (!place.tryAcquire()) {
      broken("two at a time " + where);
    }
    during.run();
    place.release();
  }

  /** jetcd tells that a member stopped, and goes on elsewhere. */
  private long keptLease() {
    long lease = again(() -> client.getLeaseClient().grant(LEASE_S)).getID();
    client.getLeaseClient().keepAlive(lease, new StreamObserver<LeaseKeepAliveResponse>() {
      @Override
      public void onNext(LeaseKeepAliveResponse renewed) {}

      @Override
      public void onError(Throwable why) {
        if (((EtcdException) why).getErrorCode() == ErrorCode.NOT_FOUND) {
          broken("a lease ended although it was kept");
        }
        System.out.println("again: the lease: " + why);
      }

      @Override
      public void onCompleted() {
        broken("a lease ended although it was kept");
      }
    });
    return lease;
  }

  /** Null if there is none. */
  private KeyValue read(ByteSequence key) {
    List<KeyValue> found = again(() -> client.getKVClient().get(key)).getKvs();
    return found.isEmpty() ? null : found.get(0);
  }

  private long counted() {
    KeyValue counter = read(COUNTER);
    return counter == null ? 0 : Long.parseLong(counter.getValue().toString());
  }

  /** Adds one, if the lock is still held and nobody else has counted since. */
  private void countUp(ByteSequence lockKey) {
    KeyValue counter = read(COUNTER);
    long value = counter == null ? 0 : Long.parseLong(counter.getValue().toString());
    long revision = counter == null ? 0 : counter.getModRevision();
    ByteSequence next = bytes(Long.toString(value + 1));
    TxnResponse done = again(() -> client.getKVClient().txn()
        .If(new Cmp(lockKey, Cmp.Op.GREATER, CmpTarget.createRevision(0)),
            new Cmp(COUNTER, Cmp.Op.EQUAL, CmpTarget.modRevision(revision)))
        .Then(Op.put(COUNTER, next, PutOption.DEFAULT))
        .Else(Op.get(COUNTER, GetOption.DEFAULT))
        .commit());
    // An earlier try may have counted although its answer was lost.
    if (!done.isSucceeded()
        && !done.getGetResponses().get(0).getKvs().get(0).getValue().equals(next)) {
      broken("the lock was lost, or somebody else counted: " + done);
    }
  }

  private void lockAndCount() {
    long lease = keptLease();
    while (!stopping) {
      ByteSequence key =
          again(() -> client.getLockClient().lock(bytes(PREFIX + "lock"), lease)).getKey();
      alone(lockPlace, "hold the lock", () -> countUp(key));
      System.out.println("lock");
      again(() -> client.getLockClient().unlock(key));
    }
  }

  /** Each round has a key of its own, so that a try that comes late changes nothing. */
  private void signIn(ByteSequence name, long lease, long round) {
    ByteSequence key = bytes(PREFIX + "leaders/" + name + "/" + round);
    PutOption withLease = PutOption.builder().withLeaseId(lease).build();
    again(() -> client.getKVClient().put(key, name, withLease));
    KeyValue found = read(key);
    if (found == null || !found.getValue().equals(name) || found.getLease() != lease) {
      broken(name + " signed in, and there is " + found);
    }
  }

  private void lead(ByteSequence name) {
    ByteSequence election = bytes(PREFIX + "election");
    long lease = keptLease();
    for (long round = 0; !stopping; ++round) {
      long now = round;
      var mine = again(() -> client.getElectionClient().campaign(election, lease, name));
      alone(leaderPlace, "lead", () -> {
        KeyValue leader = again(() -> client.getElectionClient().leader(election)).getKv();
        if (!leader.getValue().equals(name)) {
          broken(name + " was elected, and " + leader.getValue() + " leads");
        }
        signIn(name, lease, now);
      });
      System.out.println("lead");
      again(() -> client.getElectionClient().resign(mine.getLeader()));
    }
  }

  /**
   * Expects 1, 2, 3 and so on. When its member stops, jetcd says so and goes on elsewhere. But some
   * errors of a connection that breaks it takes for the end of the watch.
   */
  private void watch() {
    WatchOption behindTheLast = WatchOption.builder().withRevision(nextRevision).build();
    client.getWatchClient().watch(COUNTER, behindTheLast, new Watch.Listener() {
      @Override
      public void onNext(WatchResponse answer) {
        for (WatchEvent event : answer.getEvents()) {
          String value = event.getKeyValue().getValue().toString();
          if (!value.equals(Long.toString(seen + 1))) {
            broken("the watch was told " + value + ", not " + (seen + 1));
          }
          seen = seen + 1;
          nextRevision = event.getKeyValue().getModRevision() + 1;
          System.out.println("watch");
        }
      }

      @Override
      public void onError(Throwable why) {
        System.out.println("again: the watch: " + why);
      }

      @Override
      public void onCompleted() {
        System.out.println("again: the watch ended");
        watch();
      }
    });
  }

  /** The watch is told all that was counted. */
  private void settle() {
    long all = counted();
    long by = System.nanoTime() + TimeUnit.SECONDS.toNanos(LAST_EVENTS_S);
    while (seen != all) {
      if (System.nanoTime() > by) {
        broken("the watch was told " + seen + " of " + all + " counts");
      }
      pause();
    }
    System.out.println("counted " + all);
  }

  private static void join(Thread worker) {
    try {
      worker.join();
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException(interrupted);
    }
  }

  /** With a folder of ca.crt, tls.crt and tls.key: over TLS, and each side shows a certificate. */
  private static Client connect(String[] arguments) throws Exception {
    boolean tls = arguments.length > 1;
    ClientBuilder builder = Client.builder().endpoints(
        Arrays.stream(arguments[0].split(",")).map(each -> (tls ? "https://" : "http://") + each)
            .toArray(String[]::new));
    if (tls) {
      File folder = new File(arguments[1]);
      builder.sslContext(context -> context.trustManager(new File(folder, "ca.crt"))
          .keyManager(new File(folder, "tls.crt"), new File(folder, "tls.key")));
    }
    if (System.getenv("CLIENT_USER") != null) {
      builder.user(bytes(System.getenv("CLIENT_USER")))
          .password(bytes(System.getenv("CLIENT_PASSWORD")));
    }
    // Otherwise a lease whose first renewal takes five seconds counts as lost.
    return builder.keepaliveTimeout(Duration.ofSeconds(LEASE_S)).build();
  }

  public static void main(String[] arguments) throws Exception {
    Coordination all = new Coordination(connect(arguments));
    List<Thread> workers = Stream.<Runnable>of(all::lockAndCount, all::lockAndCount,
        () -> all.lead(bytes("a")), () -> all.lead(bytes("b"))).map(Thread::new).toList();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      all.stopping = true;
      workers.forEach(Coordination::join);
      all.settle();
      Runtime.getRuntime().halt(0);
    }));
    all.watch();
    workers.forEach(Thread::start);
  }
}
