// Answers overtake each other. Of those to the same question, none counts after that to a later one.

/** Gives what is called before asking. That gives what says, once the answer is there, whether it counts. */
export function turns() {
  let asked = 0, taken = 0;
  return () => {
    const mine = ++asked;
    return () => (taken = Math.max(taken, mine)) === mine;
  };
}
