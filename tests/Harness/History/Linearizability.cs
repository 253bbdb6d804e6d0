using System.Text;

namespace Consul.Fast.Tests.Harness.History;

internal enum Verdict
{
    /// <summary>Some order of the operations explains every result.</summary>
    Linearizable,

    /// <summary>No order of the operations explains every result.</summary>
    Rejected,

    /// <summary>The search exceeded its budget. This does not mean that the history is linearizable.</summary>
    Undecided,
}

/// <param name="Key">The register that determined the verdict; null when all are linearizable.</param>
/// <param name="Operations">
/// For a non-linearizable history, a small subset of that register's operations that is itself not linearizable.
/// </param>
/// <param name="Visited">The number of configurations visited, over all registers.</param>
internal sealed record HistoryCheck(Verdict Verdict, string? Key, IReadOnlyList<Operation> Operations, long Visited)
{
    /// <summary>Returns a one-line summary, followed by the counterexample's operations if there is one.</summary>
    public override string ToString()
    {
        StringBuilder text = new($"{Verdict}");
        if (Key is not null) text.Append($": key {Key}");
        text.Append($" ({Visited} configurations)");
        foreach (Operation operation in Operations) text.Append('\n').Append(operation);
        return text.ToString();
    }
}

/// <summary>
/// Decides whether a history of register reads, writes and compare-and-sets is linearizable: whether each operation can be assigned a point
/// between its invocation and its return such that running the operations in that order yields the recorded results.
/// </summary>
/// <remarks>
/// <para>Registers are independent, so each key is searched separately, using Wing and Gong's algorithm with Lowe's memoization of dead-end
/// configurations (completed operations and value). Configurations are memoized by a 128-bit hash.</para>
/// <para>Time and memory grow with the number of operations on a key, and exponentially with the number of concurrent writes of known
/// outcome on that key; about fifteen are manageable. Operations with an unknown outcome stay open until the end. They cost almost nothing
/// if their value is never read or expected, identical ones are merged, and the rest are considered only where their effect is observed
/// immediately, so thousands are manageable if no value is written twice. A search that exceeds its per-key budget of configurations (16 to
/// 50 bytes each) ends as <see cref="Verdict.Undecided"/>; a violation on another key takes precedence. Multi-key operations are not
/// supported.</para>
/// </remarks>
internal static class Linearizability
{
    public const int DefaultBudget = 2_000_000;

    /// <param name="budget">The maximum number of configurations to visit per key.</param>
    public static HistoryCheck Check(IReadOnlyList<Operation> history, int budget = DefaultBudget)
    {
        long visited = 0;
        string? undecided = null;
        foreach (IGrouping<string, Operation> register in history.GroupBy(o => o.Key).OrderBy(g => g.Key, StringComparer.Ordinal))
        {
            Operation[] operations = [.. register.OrderBy(o => o.Invoked)];
            RegisterSearch search = new(operations, budget);
            Verdict verdict = search.Run();
            visited += search.Visited;
            if (verdict == Verdict.Rejected)
            {
                return new HistoryCheck(Verdict.Rejected, register.Key, Reduction.Reduce(operations, budget), visited);
            }

            if (verdict == Verdict.Undecided) undecided ??= register.Key;
        }

        return new HistoryCheck(undecided is null ? Verdict.Linearizable : Verdict.Undecided, undecided, [], visited);
    }
}
