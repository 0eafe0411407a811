// The list of scenarios, and the test that runs one of them.

package robustness

import (
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/failpoint"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/scenarios"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
)

var (
	scenarioName = flag.String("scenario", "", "the scenario to run; empty: list them")
	reportPath   = flag.String("report", "", "folder for the report of a failure")
	basePort     = flag.Int("base-port", 0, "first port of the members")
	loaded       = flag.Bool("loaded", false, "tolerate a busy machine")
	tampering    = flag.String("tamper", "", "what to falsify before the validation")
)

var (
	killFault     = fault{name: "Kill", inject: etcdFault(failpoint.KillFailpoint)}
	snapshotFault = fault{name: "Snapshot", inject: catchUpBySnapshot, peers: true, gofail: true}
)

// Each of these runs with every traffic profile.
var generalFaults = []fault{
	killFault,
	snapshotFault,
	{name: "Replace", inject: etcdFault(failpoint.MemberReplace), peers: true},
	networkFault("Blackhole", failpoint.BlackholePeerNetwork),
	networkFault("Delay", failpoint.DelayPeerNetwork),
	networkFault("Drop", failpoint.DropPeerNetwork),
}

// These take turns with the traffic profiles.
var failpointFaults = slices.Concat(
	at(fault{name: "panic", inject: crashAnyMember}, "raftBeforeSave", "raftAfterSave",
		"walAfterSync", "walBeforeSync", "beforeCommit", "afterCommit", "afterStartFlush",
		"beforeSendWatchResponse"),
	at(fault{name: "panic", inject: crashLeader, peers: true}, "raftBeforeLeaderSend"),
	at(fault{name: "panic", inject: crashFollower, peers: true}, "raftBeforeFollowerSend"),
	at(fault{name: "panic", inject: crashSnapshotSender, peers: true},
		"snapshotAfterCheckpoint", "snapshotBeforeSendChunk"),
	at(fault{name: "panic", inject: crashSnapshotReceiver, peers: true},
		"raftBeforeSaveSnap", "raftAfterSaveSnap", "raftBeforeApplySnap", "raftAfterApplySnap",
		"applyBeforeOpenSnapshot", "raftAfterWALRelease"),
	at(fault{name: "panic", inject: crashInCompaction, noCompaction: true},
		"compactAfterCommitScheduledCompact", "compactBeforeCommitBatch", "compactAfterCommitBatch",
		"compactBeforeSetFinishedCompact", "compactAfterSetFinishedCompact"),
	at(fault{name: "panic", inject: crashInDefragmentation}, "defragBeforeCopy", "defragBeforeRename"),
	at(fault{name: "sleep", inject: sleepAnyMember}, "raftBeforeSave", "raftAfterSave",
		"beforeCommit", "beforeSendWatchResponse"),
	at(fault{name: "sleep", inject: sleepInReplay, peers: true, noCompaction: true},
		"beforeApplyOneConfChange"),
)

func at(template fault, points ...string) (faults []fault) {
	for _, point := range points {
		f := template
		f.name, f.point, f.gofail = point+"="+f.name, point, true
		faults = append(faults, f)
	}
	return faults
}

func allScenarios(t *testing.T) (all []scenarios.TestScenario) {
	add := func(s scenarios.TestScenario, f fault) {
		if s.Cluster.ClusterSize > 1 || !f.peers {
			s.Name, s.Failpoint = s.Name+"/"+f.name, f
			all = append(all, s)
		}
	}
	exploratory := scenarios.Exploratory(t) // each profile with one member, then with three
	for _, f := range generalFaults {
		for _, s := range exploratory {
			add(s, f)
		}
	}
	profiles := len(exploratory) / 2
	for i, f := range failpointFaults {
		add(exploratory[i%profiles], f)
		add(exploratory[profiles+i%profiles], f)
	}
	for _, s := range scenarios.Regression(t) {
		switch s.Failpoint {
		case failpoint.KillFailpoint:
			add(s, killFault)
		case failpoint.BlackholeUntilSnapshot:
			add(s, snapshotFault)
		default:
			i := slices.IndexFunc(failpointFaults, func(f fault) bool { return f.name == s.Failpoint.Name() })
			require.NotEqual(t, -1, i, "%s needs %s", s.Name, s.Failpoint.Name())
			add(s, failpointFaults[i])
		}
	}
	return all
}

func program(name string) string { return filepath.Join(filepath.Dir(e2e.BinPath.Etcd), name) }

func configure(s *scenarios.TestScenario) {
	f, server := s.Failpoint.(fault), &s.Cluster.ServerConfig
	s.Cluster.BasePort, s.Cluster.GoFailEnabled = *basePort, f.gofail
	s.Cluster.GoFailClientTimeout = deadline
	s.Cluster.EnvVars = map[string]string{"ASPEN_SEGMENT_BYTES": "16MiB"}
	if f.gofail {
		e2e.BinPath.Etcd = program("aspen-etcd-failpoints")
	}
	if f.noCompaction {
		s.Profile.Compaction = nil
	}
	if !strings.HasPrefix(s.Name, "Issue") {
		server.CompactionBatchLimit = 10
	}
	if *loaded {
		load := s.Profile.KeyValue
		load.MinimalQPS = 0
		// Slow requests overlap more, and the time to linearize grows exponentially with that.
		load.MemberClientCount, load.ClusterClientCount = 3, 1
		load.MaxNonUniqueRequestConcurrency = 1
		server.TickMs, server.ElectionMs = 100, 3000
		traffic.RequestTimeout = 2 * time.Second
	}
}

func TestAspen(t *testing.T) {
	e2e.BinPath.Etcd = program("aspen-etcd")
	for _, s := range allScenarios(t) {
		if *scenarioName == "" {
			fmt.Println("scenario:", s.Name)
		} else if s.Name == *scenarioName {
			runAndValidate(t, s)
			return
		}
	}
	require.Empty(t, *scenarioName, "no such scenario")
}

func runAndValidate(t *testing.T, s scenarios.TestScenario) {
	configure(&s)
	lg := zaptest.NewLogger(t)
	s.Cluster.Logger = lg
	cluster := startCluster(t, &s.Cluster)
	dirs := report.ServerDataPaths(cluster)
	detail := report.TrafficDetail{ExpectUniqueRevision: s.Traffic.ExpectUniqueRevision()}
	saved, err := report.NewTestReport(lg, *reportPath, dirs, &detail)
	require.NoError(t, err)
	defer func() { assert.NoError(t, saved.Finalize(t.Failed(), false)) }()

	clients := runScenario(t.Context(), t, s, lg, cluster)
	saved.SetClientReports(clients)
	for _, each := range cluster.Procs {
		assert.True(t, each.IsRunning(), "%s has exited", each.Config().Name)
	}
	forcestopCluster(cluster)
	persisted, err := report.AspenPersistedRequests(program("aspenctl"), dirs)
	require.NoError(t, err)
	result := history{clients, persisted}.validate(t, lg, detail.ExpectUniqueRevision)
	if result.Assumptions.Error() == nil {
		saved.SetVisualizer(result.Linearization.Visualize)
	}
}
