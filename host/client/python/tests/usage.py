"""What a program sees of the types. mypy checks this file, and reports each `ignore` that is not needed."""

from __future__ import annotations

from aureole import AsyncAureole, Aureole, TaskFailed, types
from aureole.hashes import MemberGroup, poseidon


def blocking(node: Aureole) -> bool:
    try:
        task = node.prove("merkle", {"leaves": [bytes(32)], "leaf_index": 0}, params={"depth": 4})
    except TaskFailed as failed:
        print(failed.task.id, failed.path)
        raise
    state: types.TaskState = task.state
    print(state, task["id"], [attempt.worker for attempt in task.attempts])
    print(task.sate)  # type: ignore[attr-defined]
    print(task.proof.digest)  # type: ignore[union-attr]
    node.prove("merkle", {}, depth=4)  # type: ignore[call-arg]
    node.tasks(state="finished")  # type: ignore[arg-type]
    return node.verify(task.circuit, task.public_inputs, node.proof(task)).valid


async def concurrent(node: AsyncAureole) -> list[str]:
    request: types.TaskRequest = {"plugin": "merkle", "input": {}}
    items = await node.submit_all([request])
    return [seen.state for item in items if item.task async for seen in node.watch(item.task)]


def enrol(group: MemberGroup, secret: bytes) -> list[str]:
    poseidon([1.5])  # type: ignore[list-item]
    return group.path(group.append(poseidon([secret, 0], field="bn254")))["siblings"]
