using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Services;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Tests.Changes;

/// <summary>Compares change streams with a reference model, while clients move between servers that lag, restart and are restored.</summary>
public sealed class KvChangePropertyTests : IDisposable
{
    private const int SmallLog = 4096;

    private readonly TimerWheel _timers = new();

    public void Dispose() => _timers.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Every_reply_is_the_exact_delta_or_the_full_contents(int seed)
    {
        var random = new Random(seed);
        var model = new KvStreamModel(random);
        Replica leader = new(this), small = new(this, SmallLog), restarting = new(this), installing = new(this);
        Replica[] replicas = [leader, small, restarting, installing];
        Follower[] clients = [new(""), new("a/"), new("a/b/"), new("c/"), new("a/1"), new("none/")];
        leader.ApplyUpTo(model, model.Steps.Count, random);
        (byte[] Bytes, int Applied) backup = leader.Snapshot(), restartPoint = backup;
        for (int round = 0; round < 1500; round++)
        {
            if (random.Next(150) == 0) model.AddRestore(backup.Bytes, model.Steps[backup.Applied - 1]);
            else model.AddRandomWrite();
            leader.ApplyUpTo(model, model.Steps.Count, random);
            foreach (Replica replica in replicas)
                if (random.Next(3) == 0) replica.ApplyUpTo(model, random.Next(replica.Applied, model.Steps.Count + 1), random);
            if (random.Next(60) == 0) backup = leader.Snapshot();
            if (random.Next(40) == 0) restartPoint = leader.Snapshot();
            if (random.Next(50) == 0) restarting.Load(restartPoint, isRestart: true);
            if (random.Next(50) == 0) installing.Load(leader.Snapshot(), isRestart: false);
            foreach (Follower client in clients)
            {
                Replica replica = replicas[random.Next(replicas.Length)];
                if (random.Next(3) == 0) client.Read(model, replica, hasWholeLog: replica == leader);
            }
        }

        Assert.All(clients[..^1], static client => Assert.True(client.Deltas > 20 && client.Resyncs > 5, $"{client.Deltas} {client.Resyncs}"));
    }

    /// <summary>The log is small, so the writer keeps overwriting the slots that the readers are copying.</summary>
    [Fact]
    public async Task Concurrent_readers_never_see_a_gap()
    {
        const ulong Last = 60_000;
        var store = new StateStore(new WatchHub(_timers), TimeProvider.System, kvLogBytes: SmallLog);
        Task[] readers = [.. Enumerable.Range(0, 2).Select(_ => Task.Factory.StartNew(Read, TaskCreationOptions.LongRunning))];
        for (ulong index = 1; index <= Last; index++)
        {
            var output = new ArrayBufferWriter<byte>();
            CommandCodec.Encode(new KvsRequest { Op = KvsOp.Set, DirEnt = new DirEntry { Key = [1], Flags = index } }, output);
            store.Apply([new LogEntry(index, 1, EntryType.Command, output.WrittenMemory)], new object?[1]);
        }

        await Task.WhenAll(readers);

        void Read()
        {
            var found = new List<KvLogEntry>();
            for (int round = 0; store.Current is { LastIndex: < Last } state; round++)
            {
                ulong after = state.LastIndex - Math.Min(state.LastIndex, (ulong)(round % 20));
                found.Clear();
                if (!state.TryReadKvChanges(after, new KvSelector(default, isPrefix: true), long.MaxValue, found, out _)) continue;
                Assert.Equal(state.LastIndex - after, (ulong)found.Count);
                foreach (KvLogEntry change in found) Assert.True(++after == change.Index && after == change.Entry!.Flags);
            }
        }
    }

    /// <summary>One server's state store.</summary>
    private sealed class Replica(KvChangePropertyTests test, int logBytes = StateStore.DefaultKvLogBytes)
    {
        public StateStore Store { get; private set; } = new(new WatchHub(test._timers), TimeProvider.System, kvLogBytes: logBytes);

        /// <summary>The number of applied steps.</summary>
        public int Applied { get; private set; }

        public void ApplyUpTo(KvStreamModel model, int end, Random random)
        {
            while (Applied < end)
            {
                LogEntry[] batch =
                [
                    .. model.Steps[Applied..Math.Min(end, Applied + random.Next(1, 5))].TakeWhile(static step => !step.IsRestore)
                        .Select(static step => new LogEntry(step.Index, 1, EntryType.Command, step.Data)),
                ];
                if (batch.Length == 0) Store.Restore(new MemoryStream(model.Steps[Applied].Data));
                else Store.Apply(batch, new object?[batch.Length]);
                Applied += Math.Max(batch.Length, 1);
            }
        }

        public (byte[] Bytes, int Applied) Snapshot()
        {
            using var stream = new MemoryStream();
            Store.Capture().WriteTo(stream, CancellationToken.None);
            return (stream.ToArray(), Applied);
        }

        public void Load((byte[] Bytes, int Applied) snapshot, bool isRestart)
        {
            if (isRestart) Store = new StateStore(new WatchHub(test._timers), TimeProvider.System, kvLogBytes: logBytes);
            Store.Restore(new MemoryStream(snapshot.Bytes));
            Applied = snapshot.Applied;
        }
    }

    /// <summary>A client that follows one key or prefix, and checks each reply.</summary>
    private sealed class Follower(string key)
    {
        private ulong _index;

        public int Deltas { get; private set; }

        public int Resyncs { get; private set; }

        public void Read(KvStreamModel model, Replica replica, bool hasWholeLog)
        {
            // The service waits while its server is behind, and while a restore has no outcome.
            if (replica.Applied == 0 || model.Steps[replica.Applied - 1] is not { IsRestore: false } last || last.Index < _index) return;
            var reader = new KvChangeReader(ChangeText.Request(key, _index), ResolvedToken.Unchecked);
            ClusterState state = replica.Store.Current;
            KvChangeSet set = _index == 0 ? reader.Resync(state, 0) : reader.Read(state) ?? reader.Unchanged(state, isBehind: false);
            Assert.InRange(set.Index, _index, last.Index);
            ModelStep[] passed = [.. model.Steps.Where(step => step.Index > _index && step.Index <= last.Index)];
            bool wasRestored = passed.Any(static step => step.IsRestore);
            if (hasWholeLog) Assert.Equal(_index == 0 || wasRestored, set.Resync);
            if (set.Resync)
            {
                Assert.Equal(last.Contents.Select(static pair => $"{pair.Key}={pair.Value}").Where(Selects), set.Entries.Select(ChangeText.Format));
                Assert.DoesNotContain(passed, step => step.Index > set.Index && (step.IsRestore || step.Changes.Any(Selects)));
                Resyncs++;
            }
            else
            {
                Assert.False(wasRestored);
                Assert.Equal(
                    passed.Where(step => step.Changes.Any(Selects)).Select(step => (step.Index, string.Join(' ', step.Changes.Where(Selects)))),
                    set.Commits.Select(static commit => (commit.Index, ChangeText.Format(commit))));
                if (!set.IsEmpty) Deltas++;
            }

            _index = set.Index;
        }

        private bool Selects(string change) => change.StartsWith(key, StringComparison.Ordinal);
    }
}
