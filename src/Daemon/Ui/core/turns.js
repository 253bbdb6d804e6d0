// Responses can arrive out of order. Once a response is accepted, responses to earlier requests of the same query are ignored.

/** Returns a function to call before each request. That call returns a function that reports whether to accept the response. */
export function turns() {
  let asked = 0, taken = 0;
  return () => {
    const mine = ++asked;
    return () => (taken = Math.max(taken, mine)) === mine;
  };
}
