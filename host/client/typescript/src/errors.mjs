/** The errors of the client. `../aureole.d.mts` describes them. */

/** @import { Problem, Task } from "../types.mjs" */

/** @typedef {{ code?: string, status?: number, problem?: Problem, retryAfter?: number, cause?: unknown }} Details */

export class AureoleError extends Error {
  /**
   * @param {string} message
   * @param {Details} [details]
   */
  constructor(message, { code, status, problem, retryAfter, cause } = {}) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = new.target.name;
    this.code = code;
    this.status = status;
    this.problem = problem;
    this.retryAfter = retryAfter;
    this.taskId = problem?.task;
    /** @type {Task | undefined} */
    this.task = undefined;
    /** @type {string | undefined} */
    this.idempotencyKey = undefined;
  }

  get path() {
    return this.problem?.path;
  }

  get requestId() {
    return this.problem?.request_id;
  }

  /** `structuredClone` and `JSON.stringify` each lose a part of an error. This has all of it. */
  toJSON() {
    return { ...this, message: this.message, path: this.path };
  }
}

export class InvalidRequest extends AureoleError {}
export class Unauthenticated extends AureoleError {}
export class Forbidden extends AureoleError {}
export class NotFound extends AureoleError {}
export class Conflict extends AureoleError {}
export class RateLimited extends AureoleError {}
export class ServerError extends AureoleError {}
export class ConnectionFailed extends AureoleError {}
export class TimedOut extends ConnectionFailed {}
export class BadResponse extends AureoleError {}
export class InvalidSignature extends AureoleError {}

export class TaskFailed extends AureoleError {
  /** @param {Task} task */
  constructor(task) {
    const problem = task.error;
    const message = `the task ${task.id} ended as ${task.state}: ${sentence(problem, "no reason is given")}`;
    super(message, { code: problem?.code, status: problem?.status, problem });
    this.taskId = task.id;
    this.task = task;
  }
}

export class TaskUnfinished extends AureoleError {
  /**
   * @param {string} message
   * @param {{ taskId: string, task?: Task, cause?: unknown }} details
   */
  constructor(message, { taskId, task, cause }) {
    super(message, { code: "task.not_done", cause });
    this.taskId = taskId;
    this.task = task;
  }
}

const BY_STATUS = new Map([
  [401, Unauthenticated],
  [403, Forbidden],
  [404, NotFound],
  [409, Conflict],
  [412, Conflict],
  [429, RateLimited],
]);

/**
 * The error for a status and the document that came with it.
 * @param {number} status
 * @param {Problem | undefined} problem
 * @param {{ retryAfter?: number, advice?: string }} [more]
 */
export function refusal(status, problem, { retryAfter, advice = "" } = {}) {
  const Kind = BY_STATUS.get(status) ?? (status >= 500 ? ServerError : status >= 400 ? InvalidRequest : BadResponse);
  const foreign =
    status === 413
      ? "a proxy refused the body as too large: raise its limit, such as nginx's client_max_body_size"
      : `status ${status}, and the answer does not come from an Aureole node`;
  const message = problem ? sentence(problem, `status ${status}`) + advice : foreign;
  return new Kind(message, { code: problem?.code, status, problem, retryAfter });
}

/**
 * No response, a proxy that lost the node for a moment, or a node that is busy.
 * @param {AureoleError} error
 */
export function isTransient(error) {
  return error instanceof ConnectionFailed || [429, 502, 503, 504].includes(error.status ?? 0);
}

/**
 * A problem's text with its place and its code.
 * @param {Problem | undefined} problem
 * @param {string} fallback
 */
function sentence(problem, fallback) {
  const text = String(problem?.detail || problem?.title || fallback);
  const placed = problem?.path && !text.includes(problem.path) ? `at ${problem.path}: ${text}` : text;
  return problem?.code ? `${placed} (${problem.code})` : placed;
}
