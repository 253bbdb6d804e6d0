using Consul.Fast.Tests.Harness.History;

namespace Consul.Fast.Simulation.Tests.History;

public class LinearizabilityTests
{
    [Fact]
    public void Overlapping_operations_may_take_effect_in_either_order()
    {
        AssertVerdict(
            Verdict.Linearizable,
            Write("a", 0, 10),
            Write("b", 1, 9),
            Read("b", 11, 12),
            Read("b", 13, 14));
        AssertVerdict(
            Verdict.Linearizable,
            Write("a", 0, 10),
            Write("b", 1, 9),
            Read("a", 11, 12));
        AssertVerdict(
            Verdict.Linearizable,
            Write("a", 0, 10),
            Read(null, 1, 3),
            Read("a", 4, 5));
    }

    [Fact]
    public void Stale_read_is_rejected() =>
        AssertVerdict(
            Verdict.Rejected,
            Write("a", 0, 1),
            Write("b", 2, 3),
            Read("a", 4, 5));

    [Fact]
    public void Non_monotonic_read_is_rejected_even_with_the_write_in_flight() =>
        AssertVerdict(
            Verdict.Rejected,
            Write("a", 0, 1),
            Write("b", 2, 20),
            Read("b", 3, 4),
            Read("a", 5, 6));

    [Fact]
    public void Lost_update_is_rejected()
    {
        AssertVerdict(
            Verdict.Rejected,
            Write("a", 0, 1),
            Set("a", "b", true, 2, 10),
            Set("a", "c", true, 3, 11));
        AssertVerdict(
            Verdict.Rejected,
            Write("a", 0, 1),
            Write("b", 2, 3),
            Read(null, 4, 5));
    }

    [Fact]
    public void Read_of_a_never_written_value_is_rejected() => AssertVerdict(Verdict.Rejected, Write("a", 0, 1), Read("x", 2, 3));

    [Fact]
    public void Compare_and_set_result_must_match_the_current_value()
    {
        AssertVerdict(
            Verdict.Linearizable,
            Set(null, "a", true, 0, 1),
            Set("a", "b", true, 2, 10),
            Set("a", "c", false, 3, 11),
            Read("b", 12, 13));
        AssertVerdict(Verdict.Rejected, Write("a", 0, 1), Set("a", "b", false, 2, 3));
        AssertVerdict(Verdict.Rejected, Write("a", 0, 1), Set("b", "c", true, 2, 3));
        AssertVerdict(Verdict.Linearizable, Write("a", 0, 1), Write(null, 2, 3), Set(null, "b", true, 4, 5));
    }

    [Fact]
    public void Unknown_write_may_take_effect_late_or_never()
    {
        Operation lost = Write("b", 2, Operation.Never);
        AssertVerdict(Verdict.Linearizable, Write("a", 0, 1), lost, Read("a", 3, 4), Read("b", 50, 51));
        AssertVerdict(Verdict.Linearizable, Write("a", 0, 1), lost, Read("a", 3, 4), Read("a", 50, 51));
        // A write that took effect and was overwritten cannot take effect again.
        AssertVerdict(Verdict.Rejected, Write("a", 0, 1), lost, Read("b", 3, 4), Write("c", 5, 6), Read("c", 7, 8), Read("b", 9, 10));
        // A write cannot take effect before it is invoked.
        AssertVerdict(Verdict.Rejected, Read("b", 0, 1), lost);
    }

    [Fact]
    public void Unknown_writes_of_the_same_value_may_happen_once_each()
    {
        Operation first = Write("b", 0, Operation.Never);
        Operation second = Write("b", 8, Operation.Never);
        Operation[] twice = [first, Read("b", 1, 2), Write("c", 3, 4), Read("c", 5, 6), Read("b", 9, 10)];
        AssertVerdict(Verdict.Rejected, twice);
        AssertVerdict(Verdict.Linearizable, [.. twice, second]);
    }

    [Fact]
    public void Writes_with_unknown_outcome_can_explain_later_results()
    {
        Operation write = Write("a", 0, Operation.Never);
        Operation set = Set("a", "b", true, 1, Operation.Never);
        AssertVerdict(Verdict.Linearizable, write, set, Read(null, 2, 3), Read("b", 4, 5));
        AssertVerdict(Verdict.Rejected, set, Read("b", 4, 5));
        // No read returns the lost write's value, but that write explains the failed check-and-set.
        AssertVerdict(Verdict.Linearizable, Write("x", 0, 1), Write("y", 2, Operation.Never), Set("x", "z", false, 3, 4));
        AssertVerdict(Verdict.Linearizable, Write("y", 2, Operation.Never), Read("y", 3, 4), Write("x", 5, 6), Set("x", "z", true, 7, 8));
    }

    [Fact]
    public void Read_with_unknown_outcome_is_ignored() =>
        AssertVerdict(Verdict.Linearizable, Write("a", 0, 1), new Operation(1, OperationKind.Read, "k", null, null, true, 2, Operation.Never));

    [Fact]
    public void Keys_are_checked_separately_and_the_failing_key_is_reported()
    {
        HistoryCheck check = Linearizability.Check(
            [Write("a", 0, 1), Read("a", 2, 3), Write("b", 0, 1) with { Key = "q" }, Read("a", 2, 3) with { Key = "q" }]);
        Assert.Equal(Verdict.Rejected, check.Verdict);
        Assert.Equal("q", check.Key);
        Assert.All(check.Operations, o => Assert.Equal("q", o.Key));
    }

    [Fact]
    public void Rejected_history_is_minimized_for_printing()
    {
        List<Operation> history = HistoryMaker.Make(seed: 5, clients: 5, operations: 2000, unknownPerMille: 20);
        Operation[] cut = [.. history.Where(o => o is { Kind: OperationKind.Read, Value: not null })];
        Operation stale = cut[^1] with { Value = cut[100].Value };
        history[history.IndexOf(cut[^1])] = stale;
        HistoryCheck check = Linearizability.Check(history);
        Assert.Equal(Verdict.Rejected, check.Verdict);
        Assert.InRange(check.Operations.Count, 2, 12);
        Assert.Contains($"read k -> '{stale.Value}'", check.ToString());
    }

    [Fact]
    public void Exhausted_search_budget_gives_an_undecided_verdict()
    {
        // All operations overlap and the last read returns an impossible value, so every order must be tried.
        List<Operation> history = [.. Enumerable.Range(0, 24).Select(i => Write($"v{i}", i, 1000 + i))];
        history.AddRange(Enumerable.Range(0, 24).Select(i => Read($"v{i}", 100 + i, 1100 + i)));
        history.Add(Read("v1", 2000, 2001));
        history.Add(Read("v2", 2002, 2003));
        HistoryCheck check = Linearizability.Check(history, budget: 1000);
        Assert.Equal(Verdict.Undecided, check.Verdict);
        Assert.Equal("k", check.Key);
        // A violation on another key is still reported.
        history.AddRange([Write("a", 0, 1) with { Key = "z" }, Read("b", 2, 3) with { Key = "z" }]);
        Assert.Equal(Verdict.Rejected, Linearizability.Check(history, budget: 1000).Verdict);
    }

    [Fact]
    public void Verdict_matches_a_brute_force_search()
    {
        Dictionary<Verdict, int> verdicts = [];
        for (int seed = 0; seed < 10000; seed++)
        {
            Operation[] history = HistoryMaker.MakeAnything(seed);
            Verdict expected = NaiveSearch.IsLinearizable(history) ? Verdict.Linearizable : Verdict.Rejected;
            Verdict found = Linearizability.Check(history).Verdict;
            if (expected != found) Assert.Fail($"seed {seed}: {found}, not {expected}\n{string.Join('\n', history)}");
            verdicts[expected] = verdicts.GetValueOrDefault(expected) + 1;
        }

        // Both verdicts must be frequent enough for the comparison to be meaningful.
        Assert.All([Verdict.Linearizable, Verdict.Rejected], v => Assert.InRange(verdicts[v], 1000, 9000));
    }

    [Theory]
    [InlineData(16, 20_000, 0)]
    [InlineData(16, 20_000, 100)]
    [InlineData(5, 20_000, 300)]
    public void Long_histories_visit_few_search_states(int clients, int operations, int unknownPerMille)
    {
        List<Operation> history = HistoryMaker.Make(11, clients, operations, unknownPerMille);
        HistoryCheck check = Linearizability.Check(history);
        Assert.Equal(Verdict.Linearizable, check.Verdict);
        Assert.InRange(check.Visited, 1, 50L * operations);
    }

    [Fact]
    public async Task Recorder_is_thread_safe()
    {
        Recorder recorder = new();
        Lock register = new();
        string? value = null;
        await Task.WhenAll(Enumerable.Range(0, 8).Select(client => Task.Run(() =>
        {
            for (int i = 0; i < 200; i++)
            {
                Recorder.OpenOperation write = recorder.BeginWrite(client, "k", $"{client}-{i}");
                lock (register) value = $"{client}-{i}";
                if (i % 10 != 0) write.Done();
                Recorder.OpenOperation read = recorder.BeginRead(client, "k");
                string? seen;
                lock (register) seen = value;
                read.Returned(seen);
                recorder.BeginCompareAndSet(client, "k", "never", "there").HadNoEffect();
            }
        })));
        IReadOnlyList<Operation> operations = recorder.Operations;
        Assert.Equal(8 * 400, operations.Count);
        Assert.Equal(8 * 20, operations.Count(o => o.IsUnknown));
        Assert.Equal(Verdict.Linearizable, Linearizability.Check(operations).Verdict);
    }

    private static void AssertVerdict(Verdict expected, params Operation[] history)
    {
        HistoryCheck check = Linearizability.Check(history);
        Assert.True(expected == check.Verdict, $"{check}");
        Assert.Equal(expected == Verdict.Rejected, check.Operations.Count > 0);
    }

    private static Operation Write(string? value, long invoked, long returned) =>
        new(1, OperationKind.Write, "k", value, null, Succeeded: true, invoked, returned);

    private static Operation Read(string? value, long invoked, long returned) =>
        new(2, OperationKind.Read, "k", value, null, Succeeded: true, invoked, returned);

    private static Operation Set(string? expected, string value, bool succeeded, long invoked, long returned) =>
        new(3, OperationKind.CompareAndSet, "k", value, expected, succeeded, invoked, returned);
}
