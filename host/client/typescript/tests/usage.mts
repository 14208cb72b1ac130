/** What a program sees of the types. tsc checks this file, and reports each expected error that does not occur. */

import { Aureole, AureoleError, type Explanation, type Task, TaskUnfinished } from "../aureole.mjs";
import { MemberGroup, poseidon } from "../hashes.mjs";

interface Input {
  readonly leaves: readonly Uint8Array[];
  leaf_index: number;
}

export async function use(input: Input): Promise<unknown[]> {
  const node = new Aureole();
  const task: Task = await node.prove("merkle", input, { params: { depth: 4 } });
  const explanation: Explanation = await node.explain(task);
  const tenant: string = task.tenant;
  const proving: number | undefined = task.timings_ms?.prove;
  const k: number | undefined = (await node.circuit("cir_1")).shape?.k;
  await node.submit({ plugin: "merkle", input, deadline: new Date() });
  // @ts-expect-error A plugin's parameters belong inside `params`.
  await node.prove("merkle", input, { depth: 4 });
  // @ts-expect-error There is no such state.
  await node.tasks({ state: "finished" });
  // @ts-expect-error A task has no such field.
  task.tennant;
  return [explanation.estimate.duration_ms, tenant, proving, k];
}

export function taskOf(error: unknown): string | undefined {
  if (error instanceof TaskUnfinished) return error.taskId satisfies string;
  return error instanceof AureoleError ? error.task?.id : undefined;
}

export function enrol(node: Aureole, secret: bigint): Promise<Task> {
  const group = new MemberGroup([], { depth: 20, field: "bn254" });
  const index: number = group.append(poseidon([secret, 0], { field: "bn254" }));
  // @ts-expect-error A tree needs its circuit's depth.
  new MemberGroup([], {});
  return node.prove("member-evm", { secret, scope: 1, message: 1, path: group.path(index) });
}
