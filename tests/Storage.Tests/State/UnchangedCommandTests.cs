using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>
/// Checks no-op commands that bypass the Raft log: applying them normally must return the same result and leave the state byte-for-byte
/// unchanged.
/// </summary>
public sealed class UnchangedCommandTests : IDisposable
{
    private const string OtherSession = "0e0ec1f2-1111-2222-3333-c594ea925430";

    private static readonly string[] s_ops =
        [KvsOp.Set, KvsOp.Set, KvsOp.Cas, KvsOp.Delete, KvsOp.DeleteCas, KvsOp.DeleteTree, KvsOp.Lock, KvsOp.Unlock];

    private static readonly string[] s_verbs = [.. s_ops, KvsOp.CheckIndex, KvsOp.CheckNotExists, KvsOp.CheckSession, KvsOp.Get];

    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void No_op_results_match_a_normal_apply(int seed)
    {
        var random = new Random(seed);
        Prepare();
        int responded = 0, changed = 0;
        for (int i = 0; i < 3000; i++)
        {
            (byte[] command, bool isLikely) = Next(random);
            ClusterState before = _fixture.State;
            byte[] stream = _fixture.Snapshot();
            bool hasResponded = UnchangedCommands.TryGetResult(before, command, out object? response);
            Assert.Equal(stream, _fixture.Snapshot());
            string plain = ResultText.Apply(_fixture.Store, new LogEntry(++_fixture.Index, 1, EntryType.Command, command));
            bool isSame = stream.AsSpan().SequenceEqual(_fixture.Snapshot());
            if (hasResponded)
            {
                Assert.True(isSame, $"{plain} {Convert.ToHexString(command)}");
                Assert.Equal(plain, ResultText.Format(response));
                if (isLikely) responded++;
            }
            else if (!isSame)
            {
                changed++;
            }
        }

        // The cheap pre-check detects most no-ops, and commands that change state still go through the log.
        Assert.InRange(responded, 500, 2900);
        Assert.InRange(changed, 100, 2500);
    }

    [Fact]
    public void A_result_that_contains_the_new_index_goes_through_the_log()
    {
        _fixture.Kv(KvsOp.Set, "a", "1");
        var request = new TxnRequest
        {
            Ops =
            [
                new TxnOp { Kv = new TxnKvOp(KvsOp.Set, StateFixture.Entry("a", "2")) },
                new TxnOp { Kv = new TxnKvOp(KvsOp.CheckIndex, StateFixture.Entry("a", modifyIndex: 5)) },
            ],
        };
        Assert.True(UnchangedCommands.IsLikely(_fixture.State, request));
        Assert.False(UnchangedCommands.TryGetResult(_fixture.State, Encode(request, CommandCodec.Encode), out _));
    }

    [Fact]
    public void Other_commands_go_through_the_log()
    {
        Assert.False(UnchangedCommands.TryGetResult(_fixture.State, [], out _));
        Assert.False(UnchangedCommands.TryGetResult(_fixture.State, [(byte)CommandType.Kvs, 0xc1], out _));
        Assert.False(UnchangedCommands.TryGetResult(_fixture.State, Encode(new TombstoneRequest(), CommandCodec.Encode), out _));
    }

    private static byte[] Encode<T>(T request, Action<T, IBufferWriter<byte>> encode)
    {
        var output = new ArrayBufferWriter<byte>();
        encode(request, output);
        return output.WrittenSpan.ToArray();
    }

    private static T One<T>(Random random, params T[] choices) => choices[random.Next(choices.Length)];

    /// <summary>
    /// Creates sessions for locking, one of them bound to a check, and a wildcard gateway that every new service affects.
    /// </summary>
    private void Prepare()
    {
        var gateway = new TerminatingGatewayConfigEntry { Name = "out", Services = [new LinkedService("*", "", "", "", "")] };
        var request = new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = gateway };
        _fixture.ApplyRaw(CommandBytes.Encode((byte)CommandType.ConfigEntry, writer => ConfigEntryRequestCodec.Write(writer, request)));
        _fixture.Register("n1", "", null, StateFixture.Check("n1", "alive"));
        _fixture.CreateSession("n1");
        _fixture.CreateSession("n1", "release", OtherSession, "alive");
    }

    private (byte[] Command, bool IsLikely) Next(Random random)
    {
        switch (random.Next(4))
        {
            case 0:
                RegisterRequest registration = Registration(random);
                return (Encode(registration, CommandCodec.Encode), UnchangedCommands.IsLikely(_fixture.State, registration));
            case 1:
                var transaction = new TxnRequest { Ops = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => Operation(random))] };
                return (Encode(transaction, CommandCodec.Encode), UnchangedCommands.IsLikely(_fixture.State, transaction));
            default:
                var write = new KvsRequest { Op = One(random, s_ops), DirEnt = Entry(random) };
                return (Encode(write, CommandCodec.Encode), UnchangedCommands.IsLikely(_fixture.State, write));
        }
    }

    private TxnOp Operation(Random random) => new() { Kv = new TxnKvOp(One(random, s_verbs), Entry(random)) };

    private DirEntry Entry(Random random)
    {
        string key = One(random, "a", "a/1", "a/2", "b");
        ulong current = _fixture.Get(key)?.ModifyIndex ?? 0;
        return StateFixture.Entry(
            key, One<string?>(random, null, "1", "2"), One(random, 0UL, current, current + 1), One(random, "", StateFixture.SessionId, OtherSession, "gone"),
            (ulong)random.Next(2));
    }

    private static RegisterRequest Registration(Random random)
    {
        string node = One(random, "n1", "n2");
        HealthCheck check = StateFixture.Check(node, "alive", One(random, CheckStatus.Passing, CheckStatus.Passing, CheckStatus.Critical));
        NodeService service = StateFixture.Service("web", "web", One(random, "v1", "v1", "v2"));
        return new RegisterRequest
        {
            Node = One(random, node, node, node, "N1"),
            Address = "10.0.0.1",
            Service = random.Next(2) == 0 ? null : random.Next(3) == 0 ? service with { Weights = null } : service,
            Checks = random.Next(2) == 0 ? null : [check],
        };
    }
}
