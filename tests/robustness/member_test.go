// Starts Aspen's members with etcd's framework, and asks them for their state.

package robustness

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/pkg/v3/proxy"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
)

type member struct {
	e2e.EtcdProcess
	client  *clientv3.Client // its requests are not part of the history
	links   peerLinks
	pidFile string
	logs    []e2e.LogsExpect // one for each start
}

func (m *member) PeerProxy() proxy.Server { return &m.links }

func (m *member) Start(ctx context.Context) error {
	err := m.EtcdProcess.Start(ctx)
	m.logs = append(m.logs, m.Logs())
	return err
}

func startCluster(t *testing.T, config *e2e.EtcdProcessClusterConfig) *e2e.EtcdProcessCluster {
	cluster, err := e2e.InitEtcdProcessCluster(t, config)
	require.NoError(t, err)
	for i, process := range cluster.Procs {
		m := &member{EtcdProcess: process, pidFile: filepath.Join(t.TempDir(), "pid")}
		cluster.Procs[i] = m
		m.client, err = clientv3.New(clientv3.Config{Endpoints: m.EndpointsGRPC(), Logger: zap.NewNop()})
		require.NoError(t, err)
		own := m.Config()
		// The proxies need the pid before the member is ready.
		shell := []string{"-c", `echo $$ >"$0" && exec "$@"`, m.pidFile, own.ExecPath}
		own.ExecPath, own.Args = "/bin/sh", append(shell, own.Args...)
		if config.GoFailEnabled {
			own.GoFailPort = config.BasePort + 5*i + 4 // in place of the framework's fixed port
			own.EnvVars["GOFAIL_HTTP"] = fmt.Sprint("127.0.0.1:", own.GoFailPort)
		}
		if own.Proxy != nil {
			startProxy(t, cluster, m, *own.Proxy)
			own.Proxy = nil
		}
		t.Cleanup(func() {
			m.client.Close()
			m.Kill()
			m.Stop()
			for _, log := range m.logs {
				fmt.Printf("log of %s:\n%s", own.Name, strings.Join(log.Lines(), ""))
			}
		})
	}
	ctx, cancel := context.WithTimeout(t.Context(), deadline)
	defer cancel()
	require.NoError(t, cluster.Start(ctx))
	return cluster
}

func membersOf(cluster *e2e.EtcdProcessCluster) (members []*member) {
	for _, each := range cluster.Procs {
		members = append(members, each.(*member))
	}
	return members
}

// The number that `pattern` captures on a page; 0 if there is none.
func numberAt(url, pattern string) (number int) {
	response, err := (&http.Client{Timeout: deadline}).Get(url)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	if match := regexp.MustCompile(pattern).FindSubmatch(body); match != nil {
		number, _ = strconv.Atoi(string(match[1]))
	}
	return number
}

func (m *member) metric(name string) int {
	return numberAt(m.EndpointsHTTP()[0]+"/metrics", `(?m)^`+name+` (\d+)`)
}

func (m *member) executions(point string) int {
	return numberAt(fmt.Sprintf("http://127.0.0.1:%d/%s/count", m.Config().GoFailPort, point), `^(\d+)$`)
}

// The member's purge point and last entry, by the field numbers of proto/aspen/v1/cluster.proto.
func (m *member) logRange(ctx context.Context) (purged, last uint64, err error) {
	const lastField, purgedField, indexField = 6, 10, 2
	var response emptypb.Empty
	err = m.client.ActiveConnection().Invoke(ctx, "/aspen.v1.Cluster/Metrics", &emptypb.Empty{}, &response)
	index := func(field protowire.Number) uint64 {
		id, _ := protowire.ConsumeBytes(findField(response.ProtoReflect().GetUnknown(), field))
		value, _ := protowire.ConsumeVarint(findField(id, indexField))
		return value
	}
	return index(purgedField), index(lastField), err
}

func findField(message []byte, wanted protowire.Number) []byte {
	for len(message) > 0 {
		number, _, size := protowire.ConsumeField(message)
		if number == wanted {
			return message[protowire.SizeTag(number):size]
		}
		message = message[size:]
	}
	return nil
}
