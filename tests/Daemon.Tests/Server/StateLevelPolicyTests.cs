using System.Text;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Which writes raise the state level, and when.</summary>
public sealed class StateLevelPolicyTests : IAsyncLifetime
{
    private const string NewerEntry = """{"Kind":"service-defaults","Name":"web","MaxInboundConnections":5}""";
    private const string Located = """{"Node":"far","Address":"192.0.2.1","Locality":{"Region":"eu"}}""";
    private const string WithPorts = """{"Node":"far","Address":"192.0.2.1","Service":{"Service":"web","Ports":[{"Name":"a","Port":80,"Default":true}]}}""";
    private const string Transparent = """{"Kind":"service-defaults","Name":"shop","Mode":"transparent"}""";
    private const string UnknownSession = "/v1/session/destroy/adf4238a-882b-9ddc-4a9d-5b6758e4159e";

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private TestServer _server = null!;
    private Func<string, ServerTags?> _current = null!;

    private int Level => _server.Store.Current.Level;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(time: _time);
        _current = _server.FindLevelTags;
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("config", """{"Kind":"service-router","Name":"web","Routes":[{"Destination":{"Service":"b","IdleTimeout":"5s"}}]}""", 400)]
    [InlineData("config?cas=7", NewerEntry, 200)]
    [InlineData("kv/a?ttl=1m&cas=7", "1", 200)]
    [InlineData("kv/a?ttl=1m&acquire=adf4238a-882b-9ddc-4a9d-5b6758e4159e", "1", 500)]
    [InlineData("txn", """[{"KV":{"Verb":"get-or-empty","Key":"a"}},{"KV":{"Verb":"cas","Key":"b","Index":7}}]""", 409)]
    [InlineData("catalog/register", """{"Node":"x","Address":"a","Locality":{"Region":"eu"},"Check":{"Name":"c","ServiceID":"no"}}""", 500)]
    public async Task Write_that_fails_is_not_logged_and_leaves_the_level(string path, string body, int status)
    {
        int before = _server.Raft.Proposals;
        Assert.Equal(status, (await _server.PutAsync("/v1/" + path, body)).Status);
        Assert.Equal(status, (await PutWithKeyAsync("/v1/" + path, body)).Status);
        Assert.Equal((0, before), (Level, _server.Raft.Proposals));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Write_that_needs_no_permission_because_it_changes_nothing_is_not_logged(int level)
    {
        if (level > 0) Assert.Equal(200, (await RaiseAsync(level)).Status);
        int before = _server.Raft.Proposals;
        Assert.Equal("true", (await _server.PutAsync(UnknownSession)).Body);
        Assert.Equal("true", (await PutWithKeyAsync(UnknownSession, "")).Body);
        var read = new TxnOp { Kv = new TxnKvOp(KvsOp.GetOrEmpty, new DirEntry { Key = "a"u8.ToArray() }) };
        Assert.Single((await _server.PortServices.CallAsync(TxnMethods.Apply, new TxnRequest { Ops = [read] })).Value.Results!);
        var intention = new TxnOp { Intention = new IntentionRequest { Op = IntentionRequest.DeleteAll } };
        Assert.Single((await _server.PortServices.CallAsync(TxnMethods.Apply, new TxnRequest { Ops = [intention] })).Value.Errors!);
        Assert.Equal((level, before), (Level, _server.Raft.Proposals));
    }

    [Fact]
    public async Task Deposed_leader_does_not_report_an_unknown_session_as_destroyed()
    {
        _server.Raft.VerifyError = "leadership is in doubt";
        Assert.Equal(500, (await _server.PutAsync(UnknownSession)).Status);
    }

    [Fact]
    public async Task Unnamed_query_of_a_caller_without_permission_leaves_the_level()
    {
        await using VersionedAclServer acl = await VersionedAclServer.StartAsync("1.21");
        TestServer server = acl.Server;
        string session = (await acl.CallAsync("PUT", "session/create", "{}")).GetProperty("ID").GetString()!;
        Task<Reply> CreateAsync(string failover) => server.SendAsync(
            HttpMethod.Post, "/v1/query", Encoding.UTF8.GetBytes($$$"""{"Session":"{{{session}}}","Service":{"Service":"a"{{{failover}}}}}"""),
            ("Idempotency-Key", "1"));

        Reply rejected = await CreateAsync(""","Failover":{"Targets":[{"Datacenter":"dc2"}]}""");
        Assert.Equal(400, rejected.Status);
        Assert.Contains("which a caller without write permission cannot raise", rejected.Body, StringComparison.Ordinal);
        Assert.Equal((200, 0), ((await CreateAsync("")).Status, server.Store.Current.Level));
    }

    [Theory]
    [InlineData("catalog/register", Located, 1)]
    [InlineData("config", Transparent, 1)]
    [InlineData("kv/a?ttl=1m", "1", 3)]
    [InlineData("catalog/register", WithPorts, 4)]
    public async Task New_cluster_is_raised_by_the_first_write_that_can_use_a_level(string path, string body, int level)
    {
        await InitializeAsLeaderAsync();
        Assert.Equal((200, level), ((await _server.PutAsync("/v1/" + path, body)).Status, Level));
    }

    [Fact]
    public async Task Inherited_cluster_is_not_raised_by_writes_that_its_earlier_version_accepted()
    {
        await InheritAsync();
        _time.Advance(TimeSpan.FromDays(1));
        Assert.Equal("true", (await _server.PutAsync("/v1/catalog/register", Located)).Body);
        Assert.Equal("true", (await _server.PutAsync("/v1/config", Transparent)).Body);
        Assert.Equal("true", (await PutWithKeyAsync("/v1/kv/a", "1")).Body);
        int before = _server.Raft.Proposals;
        Assert.Equal("true", (await PutWithKeyAsync("/v1/config", Transparent)).Body);
        Assert.Equal(before, _server.Raft.Proposals);
        Assert.Equal((0, null, false), (Level, _server.Store.Current.FindNode("far")!.Locality, _server.Store.Current.HasVirtualIps));

        Assert.Equal(200, (await RaiseAsync(1)).Status);
        await _server.PutAsync("/v1/catalog/register", Located);
        await _server.PutAsync("/v1/config", Transparent);
        Assert.Equal(("eu", true), (_server.Store.Current.FindNode("far")!.Locality!.Region, _server.Store.Current.HasVirtualIps));
    }

    [Fact]
    public async Task Cluster_of_the_level_3_release_stores_only_the_default_port_until_an_operator_raises_it()
    {
        await _server.Commands.ProposeAsync(
            new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new(SystemMetadataEntry.CreatedAtLevel, "3") });
        await InheritAsync();
        Assert.Equal((200, 1), ((await _server.PutAsync("/v1/catalog/register", Located)).Status, Level));
        Assert.Equal((200, 1), ((await _server.PutAsync("/v1/catalog/register", WithPorts)).Status, Level));
        Assert.True(_server.Store.Current.NodeService("far", "web") is { Port: 80, Ports: null });

        Assert.Equal(200, (await RaiseAsync(4)).Status);
        await _server.PutAsync("/v1/catalog/register", WithPorts);
        Assert.True(_server.Store.Current.NodeService("far", "web") is { Port: 80, Ports: [{ Name: "a" }] });
    }

    [Theory]
    [InlineData(SystemMetadataEntry.CreatedAtLevel, "3")]
    [InlineData(SystemMetadataEntry.OlderServers, "0=1000")]
    [InlineData(SystemMetadataEntry.OlderServers, "")]
    public async Task Single_server_from_the_level_3_release_holds_only_higher_levels_for_an_hour(string key, string value)
    {
        await _server.Commands.ProposeAsync(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new(key, value) });
        await InheritAsync();
        Assert.Equal((3, null), await _server.Levels.RaiseAsync(new StateFeature(3, "gadgets"), RaiseCause.Write));
        var newer = new StateFeature(4, "widgets");
        Assert.Contains("before 2030-01-01T01:00:00Z", (await _server.Levels.RaiseAsync(newer, RaiseCause.Write)).Error, StringComparison.Ordinal);

        _time.Advance(OlderServers.HoldTime);
        Assert.Null(await _server.Levels.RecordServersAsync());
        Assert.Equal((4, null), await _server.Levels.RaiseAsync(newer, RaiseCause.Write));
    }

    [Fact]
    public async Task Inherited_cluster_stores_and_restores_a_mesh_rule_at_level_zero()
    {
        await InheritAsync();
        var policy = new AclPolicy { Id = Guid.NewGuid().ToString(), Name = "p", Rules = "mesh = \"read\"" };
        Assert.Null(ProposalError.Describe(await _server.Commands.ProposeAsync(new AclPolicySetRequest([policy]))));
        Reply restored = await _server.PutAsync("/v1/snapshot", await SaveAsync(_server));
        Assert.Equal((200, "", 0), (restored.Status, restored.Body, Level));
        Assert.Equal(policy.Rules, _server.Store.Current.AclPolicy(policy.Id, null).Value!.Rules);
    }

    [Fact]
    public async Task No_write_raises_the_level_for_an_hour_after_an_upgrade()
    {
        await InheritAsync();
        _time.Advance(TimeSpan.FromMinutes(59));
        Assert.Null(await _server.Levels.RecordServersAsync());
        Reply held = await _server.PutAsync("/v1/kv/a?ttl=1m", "1");
        Assert.Equal((400, 0), (held.Status, Level));
        Assert.Contains("before 2030-01-01T01:00:00Z", held.Body, StringComparison.Ordinal);
        Assert.Contains("raise-level 2", held.Body, StringComparison.Ordinal);

        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal((200, 2), ((await _server.PutAsync("/v1/kv/a?ttl=1m", "1")).Status, Level));
    }

    [Theory]
    [InlineData(0, 400)]
    [InlineData(1, 200)]
    public async Task Hour_starts_when_the_last_older_server_is_replaced(int olderLevel, int status)
    {
        await InitializeAsLeaderAsync();
        _server.FindLevelTags = id => _current(id)! with { Level = olderLevel };
        Assert.Null(await _server.Levels.RecordServersAsync());
        _time.Advance(TimeSpan.FromDays(1));
        _server.FindLevelTags = static _ => null;
        Assert.Null(await _server.Levels.RecordServersAsync());
        _time.Advance(TimeSpan.FromDays(1));
        _server.FindLevelTags = _current;
        Assert.Null(await _server.Levels.RecordServersAsync());

        Assert.Equal(status, (await _server.PutAsync("/v1/config", NewerEntry)).Status);
        _time.Advance(OlderServers.HoldTime);
        Assert.Equal((200, 1), ((await _server.PutAsync("/v1/config", NewerEntry)).Status, Level));
    }

    [Fact]
    public async Task Older_server_is_recorded_before_it_is_added()
    {
        await InitializeAsLeaderAsync();
        Assert.Null(await _server.Levels.AdmitAsync(_current("s2")! with { Level = 0 }, static () => default));
        Assert.Equal(400, (await _server.PutAsync("/v1/config", NewerEntry)).Status);
        Assert.Equal((200, 1), ((await RaiseAsync(1)).Status, Level));
    }

    [Fact]
    public async Task Restore_keeps_the_hold_of_its_cluster_and_imports_none()
    {
        await using TestServer fresh = await TestServer.StartAsync(time: _time);
        Assert.Null(await fresh.Levels.RecordServersAsync());
        await InheritAsync();
        (byte[] fromFresh, byte[] fromInherited) = (await SaveAsync(fresh), await SaveAsync(_server));

        Assert.Equal(200, (await _server.PutAsync("/v1/snapshot", fromFresh)).Status);
        Assert.Equal(400, (await _server.PutAsync("/v1/config", NewerEntry)).Status);
        Assert.Equal(200, (await fresh.PutAsync("/v1/snapshot", fromInherited)).Status);
        Assert.Equal((200, 0), ((await fresh.PutAsync("/v1/catalog/register", Located)).Status, fresh.Levels.Level));
        Assert.Equal((200, 1), ((await fresh.PutAsync("/v1/config", NewerEntry)).Status, fresh.Levels.Level));
        Assert.Null(OlderServers.Read(fresh.Store.Current).FindHold(StateFeature.SupportedLevel, _time.GetUtcNow()));
    }

    [Fact]
    public async Task Cap_of_any_server_binds_writes_restores_and_operators()
    {
        await using TestServer source = await TestServer.StartAsync();
        await source.PutAsync("/v1/kv/a?ttl=1h", "1");
        _server.FindLevelTags = id => _current(id)! with { Name = "s2", LevelCap = 1 };
        Reply[] rejected =
        [
            await _server.PutAsync("/v1/kv/a?ttl=1m", "1"), await RaiseAsync(2), await _server.PutAsync("/v1/snapshot", await SaveAsync(source)),
        ];
        Assert.All(rejected, static reply => Assert.Equal(400, reply.Status));
        Assert.All(rejected, static reply => Assert.Contains("max_state_level is 1 on s2", reply.Body, StringComparison.Ordinal));
        Assert.Equal(("true", 0), ((await PutWithKeyAsync("/v1/kv/a", "1")).Body, Level));
        Assert.Equal((200, 1), ((await _server.PutAsync("/v1/config", NewerEntry)).Status, Level));

        _server.FindLevelTags = id => _current(id)! with { LevelCap = 2 };
        Assert.Equal((200, 2), ((await _server.PutAsync("/v1/kv/a?ttl=1m", "1")).Status, Level));
    }

    [Fact]
    public async Task State_machine_rejects_a_transaction_that_a_Consul_leader_logs_and_rejects()
    {
        TxnOp[] ops =
        [
            new() { Kv = new TxnKvOp(KvsOp.Set, new DirEntry { Key = "k"u8.ToArray() }) },
            new() { Kv = new TxnKvOp(KvsOp.GetOrEmpty, new DirEntry { Key = "other"u8.ToArray() }) },
        ];
        var command = new System.Buffers.ArrayBufferWriter<byte>();
        CommandCodec.Encode(new TxnRequest { Ops = ops }, command);
        var response = (TxnResponse)(await _server.Raft.ProposeAsync(command.WrittenMemory)).Value!;
        Assert.Equal(new TxnError(1, "unknown KV verb \"get-or-empty\""), Assert.Single(response.Errors!));
        Assert.Equal(404, (await _server.GetAsync("/v1/kv/k")).Status);
    }

    private static Task<byte[]> SaveAsync(TestServer server) => server.Http.Client.GetByteArrayAsync(new Uri("/v1/snapshot", UriKind.Relative));

    private Task<Reply> RaiseAsync(int level) => _server.PutAsync($"/v1/operator/raft/state-level?level={level}");

    private Task<Reply> PutWithKeyAsync(string target, string body) =>
        _server.SendAsync(HttpMethod.Put, target, Encoding.UTF8.GetBytes(body), ("Idempotency-Key", Guid.NewGuid().ToString()));

    /// <summary>Writes what the first leader of this release writes.</summary>
    private async Task InitializeAsLeaderAsync()
    {
        Assert.Null(await _server.Levels.RecordServersAsync());
        await StoreClusterIdAsync();
    }

    /// <summary>Writes what a leader of an earlier release wrote, and then what its successor writes.</summary>
    private async Task InheritAsync()
    {
        await StoreClusterIdAsync();
        Assert.Null(await _server.Levels.RecordServersAsync());
    }

    private async Task StoreClusterIdAsync() => Assert.Null(ProposalError.Describe(await _server.Commands.ProposeAsync(
        new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = new(SystemMetadataEntry.ClusterId, "a") })));
}
