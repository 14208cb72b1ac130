"""Uses the Python client of OpenAPI Generator: prove.py URL KEY PREIMAGE.wasm"""

import hashlib
import sys
from base64 import b64encode
from datetime import datetime, timedelta
from pathlib import Path

import openapi_client as api  # type: ignore[import-not-found]

url, key, component = sys.argv[1:]
client = api.ApiClient(api.Configuration(host=url, access_token=key))
plugins, tasks, tenants = (
    api.PluginsApi(client),
    api.TasksApi(client),
    api.TenantsApi(client),
)
message = {"message": ["1", "2"]}

plugin = plugins.put_plugin(Path(component).read_bytes(), wait="50s")
public = api.Sharing.from_dict({"visibility": "public"})
assert tenants.share_plugin(plugin.digest, public).sharing == public
circuit = api.CircuitsApi(client).put_circuit(api.CircuitRequest(plugin="preimage"))

deadline = datetime.now().astimezone() + timedelta(hours=1)
for target in (
    api.TaskOfPlugin(plugin="preimage", params={}, input=message, deadline=deadline),
    api.TaskOfCircuit(circuit=circuit.id, input=message),
):
    task = tasks.submit_task(api.TaskRequest(target), wait="50s")
    proof = tasks.download_proof(task.id)
    assert hashlib.sha256(proof).hexdigest() == task.proof.digest
    claim = api.VerifyRequest(
        circuit=circuit.id,
        public_inputs=task.public_inputs,
        proof=b64encode(proof).decode(),
    )
    assert api.ProofsApi(client).verify_proof(claim).valid

assert tasks.prove("preimage", message).circuit == circuit.id
assert task.id in [each.id for each in tasks.list_tasks().tasks]
assert api.NodeApi(client).list_workers().workers
try:
    tasks.prove("preimage", {"message": []})
    sys.exit("a wrong input was accepted")
except api.ApiException as refusal:
    assert refusal.data.code == "input.schema"
