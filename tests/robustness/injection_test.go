// What surrounds every fault: enough traffic before and after it, and the recovery of all members.

package robustness

import (
	"context"
	"fmt"
	"math/rand"
	"slices"
	"testing"
	"time"

	"go.uber.org/zap"

	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
)

const (
	deadline             = 5 * time.Minute // for the start, the fault, and the linearization
	revisionsAroundFault = 100
)

// A fault is a failpoint.Failpoint of etcd's suite.
type fault struct {
	name         string
	inject       func(*injection) // fails unless the fault strikes
	point        string           // the failpoint, if it has one
	gofail       bool             // needs aspen-etcd-failpoints
	peers        bool             // needs three members
	noCompaction bool             // the traffic must not compact
}

func (f fault) Name() string           { return f.name }
func (f fault) Timeout() time.Duration { return deadline }
func (f fault) Available(e2e.EtcdProcessClusterConfig, e2e.EtcdProcess, traffic.Profile) bool {
	return true
}

type injection struct {
	ctx     context.Context
	t       *testing.T
	cluster *e2e.EtcdProcessCluster
	base    time.Time
	ids     identity.Provider
	point   string
	members []*member // in random order
	reports []report.ClientReport
}

func (f fault) Inject(ctx context.Context, t *testing.T, _ *zap.Logger, cluster *e2e.EtcdProcessCluster,
	base time.Time, ids identity.Provider,
) (_ []report.ClientReport, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause) // from must()
		}
	}()
	in := &injection{ctx: ctx, t: t, cluster: cluster, base: base, ids: ids, point: f.point}
	for _, i := range rand.Perm(len(cluster.Procs)) {
		in.members = append(in.members, cluster.Procs[i].(*member))
	}
	in.awaitRevision(revisionsAroundFault + 1)
	f.inject(in)
	in.awaitRevision(in.awaitRevision(0) + revisionsAroundFault)
	for _, m := range in.members {
		in.readOldRevision(m)
	}
	return in.reports, nil
}

func must(err error, what string) {
	if err != nil {
		panic(fmt.Errorf("%s: %w", what, err))
	}
}

func (in *injection) await(what string, done func() bool) {
	in.cluster.Cfg.Logger.Info("Waiting until " + what)
	for !done() {
		must(in.ctx.Err(), "waiting until "+what)
		time.Sleep(50 * time.Millisecond)
	}
}

// Waits until every member serves a linearizable read at `least` or later. Returns the revision.
func (in *injection) awaitRevision(least int64) int64 {
	for _, m := range in.members {
		in.await(fmt.Sprintf("%s serves revision %d", m.Config().Name, least), func() bool {
			if !m.IsRunning() {
				panic(m.Config().Name + " has exited")
			}
			response, err := m.client.Get(in.ctx, "key")
			if err != nil || response.Header.Revision < least {
				return false
			}
			least = response.Header.Revision
			return true
		})
	}
	return least
}

// Adds the requests of `use` to the history.
func (in *injection) record(m *member, use func(*client.RecordingClient)) {
	recorder, err := client.NewRecordingClient(m.EndpointsGRPC(), in.ids, in.base)
	must(err, "creating a client")
	defer recorder.Close()
	use(recorder)
	in.reports = append(in.reports, recorder.Report())
}

// Some traffic profiles seldom or never do this, which would leave a validator without work.
func (in *injection) readOldRevision(m *member) {
	in.record(m, func(recorder *client.RecordingClient) {
		in.await("a read at an old revision returns keys", func() bool {
			response, err := recorder.Range(in.ctx, "/", "~", 0, 0, false)
			if err == nil {
				response, err = recorder.Range(in.ctx, "/", "~", response.Header.Revision-1, 0, false)
			}
			return err == nil && len(response.Kvs) > 0
		})
	})
}

func (in *injection) leaderAmong(members []*member) *member {
	leader := -1
	in.await("there is a leader", func() bool {
		leader = slices.IndexFunc(members, func(m *member) bool {
			return m.metric("etcd_server_is_leader") == 1
		})
		return leader >= 0
	})
	return members[leader]
}

func (in *injection) enable(m *member, point, action string) {
	must(m.Failpoints().SetupHTTP(in.ctx, point, action), "enabling "+point)
}

func (in *injection) disable(m *member, point string) {
	must(m.Failpoints().DeactivateHTTP(in.ctx, point), "disabling "+point)
}
