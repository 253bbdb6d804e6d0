namespace Consul.Fast.Tests.Harness.History;

/// <summary>Shrinks one register's non-linearizable history to a readable counterexample that is still not linearizable.</summary>
internal static class Reduction
{
    /// <summary>Limits the shrinking attempts, because a smaller result only helps readability.</summary>
    private const int MaxTries = 1000;

    public static IReadOnlyList<Operation> Reduce(Operation[] rejected, int budget)
    {
        Operation[] small = ShortestPrefix(rejected, budget);
        int tries = 0, before;
        // Removing an operation can make others spare, so the passes repeat.
        do
        {
            before = small.Length;
            for (int size = Math.Max(1, small.Length / 2); size > 0; size /= 2)
            {
                for (int end = small.Length; end > 0 && tries < MaxTries; end -= size)
                {
                    Operation[] without = Without(small, end - size, size);
                    if (without.Length == small.Length) continue;
                    tries++;
                    if (IsRejected(without, budget)) small = without;
                }
            }
        }
        while (small.Length < before);
        return small;
    }

    /// <summary>
    /// Returns the shortest non-linearizable prefix. A prefix drops operations invoked later and marks those that returned later as
    /// unknown. Extending a prefix never removes a violation, so binary search works.
    /// </summary>
    private static Operation[] ShortestPrefix(Operation[] rejected, int budget)
    {
        long[] ends = [.. rejected.Where(o => !o.IsUnknown).Select(o => o.Returned).Order()];
        int low = 0;
        int high = ends.Length - 1;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (IsRejected(Until(rejected, ends[middle]), budget)) high = middle;
            else low = middle + 1;
        }

        return Until(rejected, ends[high]);
    }

    private static Operation[] Until(Operation[] history, long moment) =>
    [
        .. history.Where(o => o.Invoked <= moment)
            .Select(o => o.Returned <= moment ? o : o with { Returned = Operation.Never, Succeeded = true }),
    ];

    /// <summary>
    /// Removes the operations in a range whose absence cannot introduce a violation: reads, and writes of a value that no other operation
    /// refers to.
    /// </summary>
    private static Operation[] Without(Operation[] history, int start, int count)
    {
        bool anyMismatch = history.Any(o => !o.Succeeded);
        HashSet<string> seen =
        [
            .. history.Where(o => o.Kind == OperationKind.Read && !o.IsUnknown).Select(o => o.Value ?? ""),
            .. history.Where(o => o.Kind == OperationKind.CompareAndSet).Select(o => o.Expected ?? ""),
        ];
        return [.. history.Where((o, i) => i < start || i >= start + count || !IsSpare(o))];

        bool IsSpare(Operation o) =>
            o.Kind == OperationKind.Read || !o.Succeeded || (!anyMismatch && !seen.Contains(o.Value ?? ""));
    }

    private static bool IsRejected(Operation[] history, int budget) => new RegisterSearch(history, budget).Run() == Verdict.Rejected;
}
