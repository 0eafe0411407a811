// Runs etcd's validators. Unlike in etcd's own test, one that did not run is a failure.

package robustness

import (
	"fmt"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/assert"
	"go.uber.org/zap"

	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
)

type history struct {
	clients   []report.ClientReport
	persisted []model.EtcdRequest
}

func (h history) validate(t *testing.T, lg *zap.Logger, unique bool) validate.RobustnessResult {
	answered, events := 0, 0
	reads := map[string][]*model.RangeResponse{} // that returned keys, by the names of -tamper
	for _, client := range h.clients {
		for _, operation := range client.KeyValue {
			request := operation.Input.(model.EtcdRequest)
			response := operation.Output.(model.MaybeEtcdResponse)
			if response.Error == "" {
				answered++
			}
			if response.Range == nil || len(response.Range.KVs) == 0 {
				continue
			}
			if revision := request.Range.Revision; revision == 0 {
				reads["read"] = append(reads["read"], response.Range)
			} else if revision < response.Revision {
				reads["stale-read"] = append(reads["stale-read"], response.Range)
			}
		}
		for _, watch := range client.Watch {
			for _, response := range watch.Responses {
				events += len(response.Events)
			}
		}
	}
	fmt.Printf("summary: answered=%d stale-reads=%d events=%d persisted=%d\n",
		answered, len(reads["stale-read"]), events, len(h.persisted))
	assert.GreaterOrEqual(t, answered, 2*revisionsAroundFault, "answered requests")
	assert.NotEmpty(t, reads["stale-read"], "reads at old revisions")
	assert.Positive(t, events, "watch events")

	if *tampering == "request" {
		h.falsifyLastPut()
	} else if *tampering != "" {
		reads[*tampering][0].KVs[0].Value.Value += "!"
	}
	config := validate.Config{ExpectRevisionUnique: unique}
	clients := h.withoutLostWrites()
	result := validate.ValidateAndReturnVisualize(lg, config, clients, h.persisted, deadline)
	for name, each := range map[string]validate.Result{
		"assumptions":   result.Assumptions,
		"linearization": result.Linearization.Result,
		"watch":         result.Watch,
		"serializable":  result.Serializable,
	} {
		if each.Status == validate.Unknown {
			t.Errorf("validator %s did not run", name)
		} else if each.Status != validate.Success {
			t.Errorf("validator %s: %s", name, each.String())
		}
	}
	return result
}

// Drops failed writes that the log proves lost: answered requests account for all equal writes in
// it. etcd's validator keeps those with a lease or a repeated delete, and a few make its search time
// out. This hides no fault, because an effect of a dropped write would have no explanation.
func (h history) withoutLostWrites() []report.ClientReport {
	unanswered := map[any]int{}
	count := func(request model.EtcdRequest, step int) {
		for _, write := range writesOf(request) {
			unanswered[write] += step
		}
	}
	for _, request := range h.persisted {
		count(request, 1)
	}
	for _, client := range h.clients {
		for _, operation := range client.KeyValue {
			if !hasFailed(operation) {
				count(operation.Input.(model.EtcdRequest), -1)
			}
		}
	}
	lost := func(operation porcupine.Operation) bool {
		return hasFailed(operation) && slices.ContainsFunc(writesOf(operation.Input.(model.EtcdRequest)),
			func(write any) bool { return unanswered[write] == 0 })
	}
	clients := slices.Clone(h.clients)
	for i := range clients {
		clients[i].KeyValue = slices.DeleteFunc(slices.Clone(clients[i].KeyValue), lost)
	}
	return clients
}

func hasFailed(operation porcupine.Operation) bool {
	return operation.Output.(model.MaybeEtcdResponse).Error != ""
}

func writesOf(request model.EtcdRequest) (writes []any) {
	switch request.Type {
	case model.LeaseGrant:
		return []any{*request.LeaseGrant}
	case model.LeaseRevoke:
		return []any{*request.LeaseRevoke}
	case model.Txn:
		for _, operation := range request.Txn.AllOperations() {
			switch operation.Type {
			case model.PutOperation:
				writes = append(writes, model.PutOptions{Key: operation.Put.Key, Value: operation.Put.Value})
			case model.DeleteOperation:
				writes = append(writes, operation.Delete)
			}
		}
	}
	return writes
}

// The suite ends with a put of "tombstone", and waits until its watchers have seen it.
func (h history) falsifyLastPut() {
	i := slices.IndexFunc(h.persisted, func(request model.EtcdRequest) bool {
		return request.Txn != nil && len(request.Txn.OperationsOnSuccess) == 1 &&
			request.Txn.OperationsOnSuccess[0].Put.Key == "tombstone"
	})
	h.persisted[i].Txn.OperationsOnSuccess[0].Put.Value.Value += "!"
}
