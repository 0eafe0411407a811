// Runs etcd's validators. Unlike in etcd's own test, one that did not run is a failure.

package robustness

import (
	"fmt"
	"slices"
	"testing"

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
	result := validate.ValidateAndReturnVisualize(lg, config, h.clients, h.persisted, deadline)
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

// The suite ends with a put of "tombstone", and waits until its watchers have seen it.
func (h history) falsifyLastPut() {
	i := slices.IndexFunc(h.persisted, func(request model.EtcdRequest) bool {
		return request.Txn != nil && len(request.Txn.OperationsOnSuccess) == 1 &&
			request.Txn.OperationsOnSuccess[0].Put.Key == "tombstone"
	})
	h.persisted[i].Txn.OperationsOnSuccess[0].Put.Value.Value += "!"
}
