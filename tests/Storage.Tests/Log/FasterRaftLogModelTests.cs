using Consul.Fast.Consensus;
using Consul.Fast.Storage.Log;
using CsCheck;
using static Consul.Fast.Storage.Tests.Log.LogFixture;

namespace Consul.Fast.Storage.Tests.Log;

/// <summary>Compares the log with a simple reference model under random operations.</summary>
public sealed class FasterRaftLogModelTests
{
    private enum Action
    {
        Append,
        Replace,
        HardState,
        TruncateHead,
        Reset,
        Sync,
        FailingSync,
        Reopen,
    }

    private static readonly Gen<(Action Action, int A, int B)[]> Scripts = Gen.Select(
        Gen.Frequency(
            (8, Gen.Const(Action.Append)),
            (2, Gen.Const(Action.Replace)),
            (2, Gen.Const(Action.HardState)),
            (2, Gen.Const(Action.TruncateHead)),
            (1, Gen.Const(Action.Reset)),
            (6, Gen.Const(Action.Sync)),
            (1, Gen.Const(Action.FailingSync)),
            (1, Gen.Const(Action.Reopen))),
        Gen.Int[0, 30],
        Gen.Int[1, 3000]).Array[1, 60];

    [Fact]
    public void Log_matches_the_reference_model()
    {
        Scripts.Holds(Run, rounds: 100);
    }

    /// <summary>Seeds of scripts that once failed.</summary>
    [Theory]
    [InlineData("ckMTR9kLJ-D1")]
    public void Log_matches_the_reference_model_for_regression_seeds(string seed)
    {
        Scripts.Sample(Run, seed: seed, iter: 1, threads: 1);
    }

    [Theory]
    [InlineData(32)]
    [InlineData(20)]
    public void Batch_that_truncates_the_head_and_overwrites_the_rest_survives_reopen(ulong from)
    {
        using var directory = new TemporaryDirectory();
        using (var log = Open(directory.Path))
        {
            // Fill several files, so that truncation deletes the files of the first entries.
            for (ulong index = 1; index <= 40; index++) log.AppendAndSync(Entry(index, 1500));
            log.TruncateHead(31);
            log.AppendAndSync(Entry(from, term: 2));
            AssertHolds(log, Entry(from, term: 2));
        }

        using var again = Open(directory.Path);
        AssertHolds(again, Entry(from, term: 2));
    }

    private static void Run((Action Action, int A, int B)[] script)
    {
        using var directory = new TemporaryDirectory();
        var io = new FaultyIo();
        var model = new ReferenceModel();
        var log = Open(directory.Path, io);
        try
        {
            foreach (var (action, a, b) in script)
            {
                switch (action)
                {
                    case Action.Append:
                    case Action.Replace:
                        var next = model.Now.Entries.Count == 0 ? (ulong)a + 1 : model.Now.Entries.Keys[^1] + 1;
                        var from = action == Action.Append ? next : next - Math.Min(next - 1, (ulong)a);
                        var indexes = Enumerable.Range(0, a % 5 + 1).Select(i => from + (ulong)i);
                        LogEntry[] entries = [.. indexes.Select(i => Entry(i, b, term: (ulong)b, seed: b))];
                        log.Append(entries);
                        model.Append(entries);
                        break;
                    case Action.HardState:
                        log.SetHardState(new HardState((ulong)a, (ulong)b, $"s{a}"));
                        model.Now.HardState = new HardState((ulong)a, (ulong)b, $"s{a}");
                        break;
                    case Action.TruncateHead:
                        var until = (model.Now.Entries.Count == 0 ? 0 : model.Now.Entries.Keys[0]) + (ulong)a;
                        log.TruncateHead(until);
                        model.TruncateHead(until);
                        break;
                    case Action.Reset:
                        log.Reset();
                        model.Now.Entries.Clear();
                        break;
                    case Action.Sync:
                        log.Sync();
                        model.Sync();
                        break;
                    case Action.FailingSync:
                        io.CallsUntilFailure = a % 3;
                        io.PartialBytes = b;
                        if (TrySync(log)) model.Sync();
                        else model.Discard();
                        io.CallsUntilFailure = -1;
                        break;
                    default:
                        log.Dispose();
                        log = Open(directory.Path, io);
                        model.Discard();
                        break;
                }
                AssertAgree(log, model);
            }
        }
        finally
        {
            log.Dispose();
        }
    }

    private static bool TrySync(FasterRaftLog log)
    {
        try
        {
            log.Sync();
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static void AssertAgree(FasterRaftLog log, ReferenceModel model)
    {
        AssertHolds(log, [.. model.Now.Entries.Values]);
        Assert.Equal(model.Now.HardState, log.HardState);
    }

    private sealed class ReferenceModel
    {
        public View Now { get; private set; } = new([], new HardState(0, 0, ""));

        private View _durable = new([], new HardState(0, 0, ""));

        public void Append(LogEntry[] entries)
        {
            foreach (var entry in entries)
            {
                foreach (var index in Now.Entries.Keys.Where(i => i >= entry.Index).ToArray()) Now.Entries.Remove(index);
                Now.Entries.Add(entry.Index, entry);
            }
        }

        public void TruncateHead(ulong until)
        {
            foreach (var index in Now.Entries.Keys.Where(i => i <= until).ToArray()) Now.Entries.Remove(index);
        }

        public void Sync() => _durable = Now.Copy();

        public void Discard() => Now = _durable.Copy();

        public sealed class View(SortedList<ulong, LogEntry> entries, HardState hardState)
        {
            public SortedList<ulong, LogEntry> Entries { get; } = entries;

            public HardState HardState { get; set; } = hardState;

            public View Copy() => new(new SortedList<ulong, LogEntry>(Entries), HardState);
        }
    }
}
