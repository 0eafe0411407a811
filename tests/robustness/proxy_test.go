// The peer proxy. etcd's affects only connections to a member, but two Aspen members share a link
// that either may have dialed. So this one applies the faults of both ends to each connection.

package robustness

import (
	"fmt"
	"math/rand"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"go.etcd.io/etcd/pkg/v3/proxy"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
)

type filter = func([]byte) []byte

// The faults on all links of one member.
type peerLinks struct {
	proxy.Server // nil: the suite calls only the methods below
	tx, rx       atomic.Pointer[filter]
	struck       atomic.Int64 // packets that were dropped or delayed
}

func (l *peerLinks) ModifyTx(f filter)               { l.tx.Store(&f) }
func (l *peerLinks) ModifyRx(f filter)               { l.rx.Store(&f) }
func (l *peerLinks) BlackholeTx()                    { l.ModifyTx(func([]byte) []byte { return nil }) }
func (l *peerLinks) BlackholeRx()                    { l.ModifyRx(func([]byte) []byte { return nil }) }
func (l *peerLinks) DelayTx(d, jitter time.Duration) { l.ModifyTx(l.delay(d, jitter)) }
func (l *peerLinks) DelayRx(d, jitter time.Duration) { l.ModifyRx(l.delay(d, jitter)) }
func (l *peerLinks) UnmodifyTx()                     { l.tx.Store(nil) }
func (l *peerLinks) UnmodifyRx()                     { l.rx.Store(nil) }
func (l *peerLinks) UnblackholeTx()                  { l.UnmodifyTx() }
func (l *peerLinks) UnblackholeRx()                  { l.UnmodifyRx() }
func (l *peerLinks) UndelayTx()                      { l.UnmodifyTx() }
func (l *peerLinks) UndelayRx()                      { l.UnmodifyRx() }

func (l *peerLinks) delay(mean, jitter time.Duration) filter {
	return func(packet []byte) []byte {
		l.struck.Add(1)
		time.Sleep(mean - jitter + time.Duration(rand.Int63n(2*int64(jitter)+1)))
		return packet
	}
}

func (l *peerLinks) apply(f *filter, packet []byte) []byte {
	if f == nil || len(packet) == 0 {
		return packet
	}
	if packet = (*f)(packet); len(packet) == 0 {
		l.struck.Add(1)
	}
	return packet
}

func startProxy(t *testing.T, cluster *e2e.EtcdProcessCluster, to *member, urls proxy.ServerConfig) {
	listener, err := net.Listen("tcp", "127.0.0.1:"+urls.From.Port())
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	serve := func(in net.Conn) {
		defer in.Close()
		from := dialer(cluster, in)
		if from == nil {
			return // no connection may escape the faults; the member dials again
		}
		if out, err := net.Dial("tcp", "127.0.0.1:"+urls.To.Port()); err == nil {
			go forward(out, in, &to.links, &from.links)
			forward(in, out, &from.links, &to.links)
		}
	}
	go func() {
		for in, err := listener.Accept(); err == nil; in, err = listener.Accept() {
			go serve(in)
		}
	}()
}

func forward(in, out net.Conn, from, to *peerLinks) {
	defer out.Close()
	buffer := make([]byte, 48*1024)
	for size, err := in.Read(buffer); err == nil; size, err = in.Read(buffer) {
		packet := to.apply(to.rx.Load(), from.apply(from.tx.Load(), buffer[:size]))
		if _, err := out.Write(packet); err != nil {
			return
		}
	}
}

// The member whose process holds the other end of the connection, or nil.
func dialer(cluster *e2e.EtcdProcessCluster, connection net.Conn) *member {
	table, _ := os.ReadFile("/proc/net/tcp")
	row := fmt.Sprintf(`:%04X 0100007F:%04X 01(?: +\S+){5} +(\d+)`,
		connection.RemoteAddr().(*net.TCPAddr).Port, connection.LocalAddr().(*net.TCPAddr).Port)
	inode := regexp.MustCompile(row).FindSubmatch(table)
	if inode == nil {
		return nil
	}
	for _, m := range membersOf(cluster) {
		pid, _ := os.ReadFile(m.pidFile)
		files, _ := filepath.Glob("/proc/" + strings.TrimSpace(string(pid)) + "/fd/*")
		for _, file := range files {
			if target, _ := os.Readlink(file); target == fmt.Sprintf("socket:[%s]", inode[1]) {
				return m
			}
		}
	}
	return nil
}
