// Uses the Go client of OpenAPI Generator: go run prove.go URL KEY PREIMAGE.wasm, with the client in GOPATH.
package main

import (
	"context"
	"encoding/base64"
	"io"
	"log"
	"net/http"
	"os"
	"time"

	api "client"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func answer[T any](value T, _ *http.Response, err error) T {
	return must(value, err)
}

func main() {
	config := api.NewConfiguration()
	config.Servers[0].URL = os.Args[1]
	node := api.NewAPIClient(config)
	key := context.WithValue(context.Background(), api.ContextAccessToken, os.Args[2])
	input := map[string]any{"message": []string{"1", "2"}}

	answer(node.PluginsAPI.PutPlugin(key).Body(must(os.Open(os.Args[3]))).Wait("50s").Execute())
	shared := api.Sharing{SharingWithList: api.NewSharingWithList("shared", []string{"default"})}
	answer(node.TenantsAPI.SharePlugin(key, "preimage").Sharing(shared).Execute())
	circuit := answer(node.CircuitsAPI.PutCircuit(key).CircuitRequest(*api.NewCircuitRequest("preimage")).Execute())

	ofPlugin := api.NewTaskOfPlugin(input, "preimage")
	ofPlugin.SetDeadline(time.Now().Add(time.Hour))
	for _, request := range []api.TaskRequest{{TaskOfPlugin: ofPlugin}, {TaskOfCircuit: api.NewTaskOfCircuit(circuit.Id, input)}} {
		task := answer(node.TasksAPI.SubmitTask(key).TaskRequest(request).Wait("50s").Execute())
		proof := must(io.ReadAll(answer(node.TasksAPI.DownloadProof(key, task.Id).Execute())))
		claim := api.NewVerifyRequest(circuit.Id, base64.StdEncoding.EncodeToString(proof), task.PublicInputs)
		if !answer(node.ProofsAPI.VerifyProof(key).VerifyRequest(*claim).Execute()).Valid {
			log.Panic("the proof is invalid")
		}
	}

	// The client refuses an answer that does not fit its types. A worker's memory needs more than 32 bits.
	answer(node.TasksAPI.Prove(key, "preimage").Body(input).Execute())
	answer(node.TasksAPI.ListTasks(key).Execute())
	answer(node.NodeAPI.ListWorkers(key).Execute())
	answer(node.TenantsAPI.Overview(key).Execute())
	answer(node.TenantsAPI.ListTenants(key).Execute())
	answer(node.TenantsAPI.Audit(key).Execute())
}
