using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Checks that the leader replies to no-op writes without a log entry, once it has verified its leadership.</summary>
public sealed class UnchangedWriteTests : IAsyncLifetime
{
    private TestServer _server = null!;
    private CommandProposer _commands = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        _commands = new CommandProposer(_server.Raft, new UnchangedWrites(_server, _server.Gate));
        await _commands.ProposeAsync(Write("1"));
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task No_op_writes_skip_the_log()
    {
        int before = _server.Raft.Proposals;
        Assert.Equal(new ProposalResult(0, null, null), await _commands.ProposeAsync(Write("1")));
        Assert.Equal(new ProposalResult(0, false, null), await _commands.ProposeAsync(Write("2") with { Op = KvsOp.Cas }));
        Assert.Equal(before, _server.Raft.Proposals);
        Assert.NotEqual(0UL, (await _commands.ProposeAsync(Write("2"))).Index);
        Assert.Equal(before + 1, _server.Raft.Proposals);
    }

    [Fact]
    public async Task No_op_fails_when_leadership_is_not_confirmed()
    {
        _server.Raft.VerifyError = RaftErrors.NotLeader;
        Assert.Equal(new ProposalResult(0, null, RaftErrors.NotLeader), await _commands.ProposeAsync(Write("1")));
    }

    [Theory]
    [InlineData(KvsOp.Set, "k")]
    [InlineData(KvsOp.Cas, "k")]
    [InlineData(KvsOp.Unlock, "absent")]
    [InlineData(KvsOp.Delete, "absent")]
    [InlineData(KvsOp.DeleteTree, "absent")]
    public async Task No_op_goes_through_the_log_while_an_earlier_write_is_pending(string op, string key)
    {
        KvsRequest request = Write("1", key) with { Op = op };
        Assert.Equal(0UL, (await _commands.ProposeAsync(request)).Index);
        _server.Raft.HasPendingProposals = true;
        Assert.NotEqual(0UL, (await _commands.ProposeAsync(request)).Index);
    }

    [Fact]
    public async Task No_op_does_not_overwrite_a_write_that_arrives_during_its_confirmation()
    {
        _server.Raft.WhileVerifying = () => Assert.True(_server.Raft.ProposeAsync(Encode(Write("2"))).AsTask().IsCompletedSuccessfully);
        Assert.Equal(new ProposalResult(0, null, null), await _commands.ProposeAsync(Write("1")));
        Assert.Equal("2"u8, _server.Store.Current.KvGet("k"u8, null)!.Value.Value);
    }

    private static KvsRequest Write(string value, string key = "k") =>
        new() { Op = KvsOp.Set, DirEnt = new DirEntry { Key = Encoding.ASCII.GetBytes(key), Value = Encoding.ASCII.GetBytes(value) } };

    private static byte[] Encode(KvsRequest request)
    {
        var output = new System.Buffers.ArrayBufferWriter<byte>();
        CommandCodec.Encode(request, output);
        return output.WrittenSpan.ToArray();
    }
}
