// The faults. etcd's own code for failpoints accepts any exit as a panic and does not check that a
// sleep happened; these functions wait for proof.

package robustness

import (
	"context"
	"fmt"
	"slices"

	"go.etcd.io/etcd/pkg/v3/expect"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/failpoint"
)

const (
	sleepAction        = `sleep("1s")`
	snapshotsInstalled = "aspen_snapshots_installed_total"
)

func etcdFault(f failpoint.Failpoint) func(*injection) {
	return func(in *injection) {
		reports, err := f.Inject(in.ctx, in.t, in.cluster.Cfg.Logger, in.cluster, in.base, in.ids)
		must(err, f.Name())
		in.reports = append(in.reports, reports...)
	}
}

func networkFault(name string, f failpoint.Failpoint) fault {
	return fault{name: name, peers: true, inject: func(in *injection) {
		in.await("the fault hits a packet", func() bool {
			etcdFault(f)(in)
			return slices.ContainsFunc(in.members, func(m *member) bool { return m.links.struck.Load() > 0 })
		})
	}}
}

// Repeats `trigger` until the member has panicked at the failpoint, then restarts the member.
func (in *injection) crash(m *member, trigger func(context.Context)) {
	// Frequent flushes vary how much of the state survives.
	in.enable(m, "flushEntries", "return(1)")
	in.enable(m, in.point, "panic")
	running, exited := context.WithCancel(in.ctx)
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer exited()
		line := expect.ExpectedResponse{Value: "failpoint panic: " + in.point}
		_, err = m.Logs().ExpectWithContext(in.ctx, line)
	}()
	in.await("the member exits", func() bool {
		if trigger != nil && running.Err() == nil {
			trigger(running)
		}
		return running.Err() != nil
	})
	<-done
	must(err, "the member did not panic at "+in.point)
	must(m.Wait(in.ctx), "waiting for the exit")
	must(m.Start(in.ctx), "restarting the member")
}

func crashAnyMember(in *injection) { in.crash(in.members[0], nil) }
func crashLeader(in *injection)    { in.crash(in.leaderAmong(in.members), nil) }

func crashFollower(in *injection) {
	leader := slices.Index(in.members, in.leaderAmong(in.members))
	in.crash(in.members[(leader+1)%len(in.members)], nil)
}

func crashInDefragmentation(in *injection) {
	m := in.members[0]
	in.crash(m, func(ctx context.Context) { m.client.Defragment(ctx, m.EndpointsGRPC()[0]) })
}

// The compaction takes several slow batches, so that a part of it reaches the disk.
func crashInCompaction(in *injection) {
	m, rows := in.members[0], in.cluster.Cfg.ServerConfig.CompactionBatchLimit
	in.enable(m, "compactBatchRows", fmt.Sprintf("return(%d)", rows))
	in.enable(m, "compactBeforeCommitBatch", "sleep(50)")
	revision := in.awaitRevision(int64(rows) + 2)
	in.record(m, func(recorder *client.RecordingClient) {
		in.crash(m, func(ctx context.Context) {
			if _, err := recorder.Compact(ctx, revision); err == nil {
				<-ctx.Done()
			}
		})
	})
}

// Isolates the first member until the others have purged the entries that it lacks.
func (in *injection) leaveBehind() (reconnect func(context.Context)) {
	isolated, others := in.members[0], in.members[1:]
	isolated.links.BlackholeTx()
	isolated.links.BlackholeRx()
	for _, m := range others {
		in.enable(m, "flushEntries", "return(1)") // only flushed entries are purged
		in.enable(m, "logKeepEntries", "return(10)")
	}
	// At least as far as etcd's regression scenarios need for their watches at future revisions.
	const lag = 100
	for _, m := range others {
		in.await(m.Config().Name+" purges its log", func() bool {
			purged, _, _ := m.logRange(in.ctx)
			_, last, err := isolated.logRange(in.ctx)
			return err == nil && purged > last+lag
		})
		in.disable(m, "logKeepEntries")
	}
	return func(context.Context) {
		isolated.links.UnblackholeTx()
		isolated.links.UnblackholeRx()
	}
}

func catchUpBySnapshot(in *injection) {
	m := in.members[0]
	before := m.metric(snapshotsInstalled)
	in.leaveBehind()(in.ctx)
	in.await("a snapshot is installed", func() bool { return m.metric(snapshotsInstalled) > before })
}

func crashSnapshotReceiver(in *injection) { in.crash(in.members[0], in.leaveBehind()) }

func crashSnapshotSender(in *injection) {
	reconnect := in.leaveBehind()
	in.crash(in.leaderAmong(in.members[1:]), reconnect)
}

// A sleep that has begun runs to its end.
func (in *injection) awaitSleep(m *member) {
	in.await("the member sleeps at "+in.point, func() bool { return m.executions(in.point) > 0 })
	in.disable(m, in.point)
}

// The sleep outlasts one request timeout of 200 ms. Each write that times out multiplies the search
// for a linearization, which does not finish in time after a sleep of a second.
func sleepAnyMember(in *injection) {
	in.enable(in.members[0], in.point, "sleep(300)")
	in.awaitSleep(in.members[0])
}

// Without a compaction the state is not flushed yet, so a restart replays the whole log.
func sleepInReplay(in *injection) {
	m := in.members[0]
	must(m.Kill(), "killing the member")
	must(m.Wait(in.ctx), "waiting for the exit")
	must(m.Failpoints().SetupEnv(in.point, sleepAction), "setting GOFAIL_FAILPOINTS")
	must(m.Start(in.ctx), "restarting the member")
	in.awaitSleep(m)
}
