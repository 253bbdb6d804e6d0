using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Tests.Pools;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Gossip.Node;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Content with a state level enters the log only when every server can apply it.</summary>
public sealed class StateLevelGateTests : IAsyncLifetime
{
    private static readonly StateFeature s_widgets = new(1, "widgets");
    private static readonly KvsRequest s_write = new() { Op = KvsOp.Set, DirEnt = new DirEntry { Key = "k"u8.ToArray() } };

    private TestServer _server = null!;

    public async ValueTask InitializeAsync() => _server = await TestServer.StartAsync();

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Fact]
    public async Task Ordinary_writes_leave_the_level_at_zero()
    {
        Assert.Null((await _server.Commands.ProposeAsync(s_write)).Error);
        Assert.Equal(0, _server.Store.Current.Level);
    }

    [Fact]
    public async Task First_write_that_needs_a_level_raises_it_once_and_ahead_of_itself()
    {
        int before = _server.Raft.Proposals;
        ProposalResult[] results = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(ProposeWidgetAsync)));
        Assert.All(results, static result => Assert.Null(result.Error));
        Assert.Equal((1, before + 9), (_server.Store.Current.Level, _server.Raft.Proposals));
    }

    [Theory]
    [InlineData("", "", "s2 (Consul 1.10.12)")]
    [InlineData("consul_fast", "0.1.0", "s2 (Consul.Fast 0.1.0)")]
    [InlineData("build", "1.21.4:", "s2 (Consul 1.21.4)")]
    public async Task Write_is_rejected_while_a_server_is_too_old(string tag, string value, string named)
    {
        _server.FindLevelTags = _ => Tags(TestMembers.ServerMember("s2", ("build", "1.10.12:"), (tag, value)));
        int before = _server.Raft.Proposals;
        Assert.Equal($"widgets need newer servers: {named} must be upgraded first", (await ProposeWidgetAsync()).Error);
        Assert.Equal((0, before), (_server.Store.Current.Level, _server.Raft.Proposals));
    }

    [Fact]
    public async Task Raft_peer_that_is_not_in_the_pool_counts_as_too_old()
    {
        _server.FindLevelTags = static _ => null;
        Assert.Contains("127.0.0.1:8300 (unknown version)", (await ProposeWidgetAsync()).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1.10.12:", true, false)]
    [InlineData("1.10.12:", false, true)]
    [InlineData("1.21.4:", true, false)]
    public async Task Replicated_content_also_needs_the_secondary_servers(string build, bool isReplicated, bool passes)
    {
        Assert.Equal((1, null), await _server.Levels.RaiseAsync(s_widgets, RaiseCause.Operator));
        _server.SecondaryMembers.Add(TestMembers.ServerMember("s9.dc2", ("dc", "dc2"), ("build", build)));
        Assert.Equal(passes, (await _server.Levels.DecideAsync(new LevelRequest(s_widgets, IsReplicated: isReplicated))).Error is null);
    }

    [Fact]
    public async Task Old_server_is_admitted_only_before_the_raise()
    {
        ServerTags old = Tags(TestMembers.ServerMember("s2"));
        int added = 0;
        Assert.Null(await _server.Levels.AdmitAsync(old, Add));
        await _server.Levels.RaiseAsync(s_widgets, RaiseCause.Operator);
        Assert.Contains("state level 1", await _server.Levels.AdmitAsync(old, Add), StringComparison.Ordinal);
        Assert.Null(await _server.Levels.AdmitAsync(old with { Level = 1 }, Add));
        Assert.Equal(2, added);

        ValueTask<string?> Add()
        {
            added++;
            return default;
        }
    }

    [Fact]
    public async Task Raise_waits_for_a_server_that_is_being_added()
    {
        ServerTags old = Tags(TestMembers.ServerMember("s2"));
        var adding = new TaskCompletionSource<string?>();
        ValueTask<string?> admission = _server.Levels.AdmitAsync(old, () => new(adding.Task));
        Task<ProposalResult> write = ProposeWidgetAsync();
        _server.FindLevelTags = _ => old;
        adding.SetResult(null);
        Assert.Null(await admission);
        Assert.True(RpcErrors.IsStateLevel((await write).Error!));
    }

    [Fact]
    public async Task Proposer_without_a_gate_takes_no_leveled_content() => await Assert.ThrowsAsync<InvalidOperationException>(
        async () => await new CommandProposer(_server.Raft).ProposeAsync(s_write, EncodeWidget));

    [Fact]
    public async Task Unsupported_level_halts_the_state_machine()
    {
        var raise = new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new(SystemMetadataEntry.StateLevel, "99") };
        await Assert.ThrowsAsync<FatalApplyException>(async () => await _server.Commands.ProposeAsync(raise));
        Assert.Equal(0, _server.Store.Current.Level);
    }

    [Fact]
    public void Agent_sends_leveled_content_only_while_no_live_server_of_the_datacenter_would_drop_it()
    {
        var outdated = new OutdatedServers();
        Member old = TestMembers.ServerMember("s2", ("build", "1.10.12:")), older = TestMembers.ServerMember("s1", ("build", "1.9.0:"));
        Member[] able = [TestMembers.ServerMember("s4", (ServerTags.LevelTag, "1"))];
        foreach (Member member in able.Append(old).Append(older)) outdated.OnMemberEvent(new MemberEvent(MemberEventKind.Join, member));

        Assert.Equal(
            "widgets need newer servers: s1 (Consul 1.9.0) and s2 (Consul 1.10.12) must be upgraded first",
            outdated.Check(s_write, WriteWidget, "dc1"));
        Assert.Null(outdated.Check(s_write, KvsRequestCodec.Write, "dc1"));
        Assert.Null(outdated.Check(s_write, WriteWidget, "dc2"));

        outdated.OnMemberEvent(new MemberEvent(MemberEventKind.Failed, older));
        outdated.OnMemberEvent(new MemberEvent(MemberEventKind.Update, TestMembers.ServerMember("s2", (ServerTags.LevelTag, "1"))));
        Assert.Null(outdated.Check(s_write, WriteWidget, "dc1"));
    }

    [Fact]
    public void Key_is_not_dropped_for_an_old_server_once_the_datacenter_records_keys()
    {
        var outdated = new OutdatedServers();
        KvsRequest keyed = s_write with { WriteId = new WriteId { Fingerprint = 1 } };
        outdated.OnMemberEvent(new MemberEvent(MemberEventKind.Join, TestMembers.ServerMember("s2")));
        Assert.True(RpcErrors.IsStateLevel(outdated.Check(keyed, KvsRequestCodec.Write, "dc1")!, WriteId.FeatureName));

        Member current = TestMembers.ServerMember("s1", (ServerTags.LevelTag, "2"), (ServerTags.ClusterLevelTag, "2"));
        outdated.OnMemberEvent(new MemberEvent(MemberEventKind.Join, current));
        string error = outdated.Check(keyed, KvsRequestCodec.Write, "dc1")!;
        Assert.Equal((true, false), (RpcErrors.IsStateLevel(error), RpcErrors.IsStateLevel(error, WriteId.FeatureName)));
    }

    private static ServerTags Tags(Member member) => ServerTags.TryRead(member, out ServerTags tags) ? tags : throw new ArgumentException(member.Name);

    private static void WriteWidget(MsgPackWriter writer, KvsRequest request) => LevelBuffer.Require(writer, s_widgets);

    private static void EncodeWidget(KvsRequest request, IBufferWriter<byte> output)
    {
        WriteWidget(new MsgPackWriter(output), request);
        CommandCodec.Encode(request, output);
    }

    private async Task<ProposalResult> ProposeWidgetAsync() => await _server.Commands.ProposeAsync(s_write, EncodeWidget);
}
