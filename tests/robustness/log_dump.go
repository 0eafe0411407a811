// Reads the persisted requests with `aspenctl log dump`. This file joins etcd's package, so that
// the suite's own code merges the members' logs and converts them for its model.

package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/raft/v3/raftpb"
)

// AspenPersistedRequests fails if any member's log is unreadable.
func AspenPersistedRequests(aspenctl string, dirs map[string]string) ([]model.EtcdRequest, error) {
	var logs [][]*raftpb.Entry
	for name, dir := range dirs {
		entries, err := dumpLog(aspenctl, dir)
		if err != nil {
			return nil, fmt.Errorf("the log of %s: %w", name, err)
		}
		logs = append(logs, entries)
	}
	// Aspen stores no commit index. The highest one is the strictest.
	merged, err := mergeMembersEntries(math.MaxUint64, logs)
	var requests []model.EtcdRequest
	for _, entry := range merged {
		request, err := parseEntryNormal(entry)
		if err != nil {
			return nil, err
		}
		if request != nil {
			requests = append(requests, *request)
		}
	}
	return requests, err
}

func dumpLog(aspenctl, dir string) (entries []*raftpb.Entry, err error) {
	command := exec.Command(aspenctl, "log", "dump", "--data-dir", dir)
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		return nil, err
	}
	for line := range bytes.Lines(output) {
		var dumped struct {
			Index, Term uint64
			Request     json.RawMessage
		}
		var data []byte
		if err = json.Unmarshal(line, &dumped); err == nil && dumped.Request != nil {
			data, err = encodeForEtcd(dumped.Request)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %s", err, line)
		}
		entries = append(entries, &raftpb.Entry{Index: &dumped.Index, Term: &dumped.Term, Data: data})
	}
	return entries, nil
}

type hexID int64

func (id *hexID) UnmarshalText(text []byte) error {
	number, err := strconv.ParseUint(string(text), 16, 64)
	*id = hexID(number)
	return err
}

// These types have only what the suite's traffic sends. Anything else in a log is an error.
type dumpedOperation struct {
	Put *struct {
		Key, Value string
		Lease      hexID
	}
	DeleteRange *struct{ Key string } `json:"delete_range"`
	Range       *struct {
		Key      string
		RangeEnd string `json:"range_end"`
		Limit    int64
		KeysOnly bool `json:"keys_only"`
	}
}

type dumpedTxn struct {
	Compare []struct {
		Key, Target, Result string
		Number              int64
	}
	Success, Failure []dumpedOperation
}

type dumpedLease struct {
	ID  hexID
	TTL int64
}

func encodeForEtcd(text []byte) ([]byte, error) {
	var dumped struct {
		dumpedOperation
		Txn     *dumpedTxn
		Compact *pb.CompactionRequest
		Grant   *dumpedLease `json:"lease_grant"`
		Revoke  *dumpedLease `json:"lease_revoke"`
		Clock   *struct{}    `json:"lease_clock"` // no effect: the suite's leases last two hours
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&dumped); err != nil {
		return nil, err
	}
	operation := dumped.toEtcd()
	request := &pb.InternalRaftRequest{
		Put:         operation.GetRequestPut(),
		DeleteRange: operation.GetRequestDeleteRange(),
		Compaction:  dumped.Compact,
	}
	switch {
	case dumped.Txn != nil:
		request.Txn = dumped.Txn.toEtcd()
	case dumped.Grant != nil:
		request.LeaseGrant = &pb.LeaseGrantRequest{ID: int64(dumped.Grant.ID), TTL: dumped.Grant.TTL}
	case dumped.Revoke != nil:
		request.LeaseRevoke = &pb.LeaseRevokeRequest{ID: int64(dumped.Revoke.ID)}
	}
	return proto.Marshal(request)
}

func (d dumpedOperation) toEtcd() *pb.RequestOp {
	operation := &pb.RequestOp{}
	switch {
	case d.Put != nil:
		operation.Request = &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{
			Key: []byte(d.Put.Key), Value: []byte(d.Put.Value), Lease: int64(d.Put.Lease)}}
	case d.DeleteRange != nil:
		operation.Request = &pb.RequestOp_RequestDeleteRange{
			RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte(d.DeleteRange.Key)}}
	case d.Range != nil:
		operation.Request = &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{
			Key: []byte(d.Range.Key), RangeEnd: []byte(d.Range.RangeEnd),
			Limit: d.Range.Limit, KeysOnly: d.Range.KeysOnly}}
	}
	return operation
}

func (d dumpedTxn) toEtcd() *pb.TxnRequest {
	txn := &pb.TxnRequest{}
	for _, each := range d.Compare {
		compare := &pb.Compare{
			Key:    []byte(each.Key),
			Target: pb.Compare_CompareTarget(pb.Compare_CompareTarget_value[strings.ToUpper(each.Target)]),
			Result: pb.Compare_CompareResult(pb.Compare_CompareResult_value[strings.ToUpper(each.Result)]),
		}
		switch compare.Target { // the suite rejects other targets
		case pb.Compare_VERSION:
			compare.TargetUnion = &pb.Compare_Version{Version: each.Number}
		case pb.Compare_MOD:
			compare.TargetUnion = &pb.Compare_ModRevision{ModRevision: each.Number}
		}
		txn.Compare = append(txn.Compare, compare)
	}
	for _, each := range d.Success {
		txn.Success = append(txn.Success, each.toEtcd())
	}
	for _, each := range d.Failure {
		txn.Failure = append(txn.Failure, each.toEtcd())
	}
	return txn
}
