using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Client;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Tests.Server.Forwarding;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Client;

/// <summary>A client agent with conditional reads responds exactly as the server does, whatever rows it holds.</summary>
public sealed class ConditionalReadTests : IAsyncLifetime
{
    private const string Web = "/v1/health/service/web";
    private const string Filtered = "X-Consul-Results-Filtered-By-ACLs";
    private const string Services = """service_prefix "" { policy = "read" } """;
    private const string OneNode = Services + """node "a1" { policy = "read" }""";
    private const string AllNodes = Services + """node_prefix "" { policy = "read" }""";

    private GuardedAgent _leader = null!;
    private TestPort _port = null!;
    private ConditionalClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _leader = await GuardedAgent.StartAsync();
        _port = TestPort.Open(_leader.Server);
        _client = await ConditionalClient.StartAsync(_port.Address);
        for (int i = 0; i < 5; i++) await RegisterAsync($"a{i}");
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _port.DisposeAsync();
        await _leader.DisposeAsync();
    }

    [Theory]
    [InlineData(Web)]
    [InlineData(Web + "?passing")]
    [InlineData(Web + "?consistent&tag=v1")]
    [InlineData(Web + "?stale&filter=Checks.Status==passing")]
    [InlineData("/v1/health/checks/web")]
    [InlineData("/v1/health/state/any")]
    [InlineData("/v1/catalog/service/web")]
    [InlineData("/v1/catalog/services")]
    [InlineData("/v1/catalog/nodes")]
    public async Task Responses_follow_every_change(string target)
    {
        await HoldAsync(target, _leader.Manager);
        Func<Task>[] changes =
        [
            () => RegisterAsync("a2", status: "critical"),
            () => RegisterAsync("a3", tag: "v2"),
            () => RegisterAsync("a1", address: "10.0.0.9"),
            () => RegisterAsync("a25"),
            () => _leader.ManageAsync("PUT", "/v1/catalog/deregister", """{"Node":"a0"}"""),
        ];
        foreach (Func<Task> change in changes)
        {
            await change();
            await AssertSameAsync(target, _leader.Manager);
            Assert.InRange(_client.ReceivedRows, 0, 1);
            await AssertSameAsync(target, _leader.Manager);
            Assert.True(_client.WasUnchanged);
        }
    }

    [Fact]
    public async Task Unchanged_result_is_the_same_list_and_the_request_is_not_modified()
    {
        await HoldAsync(Web, _leader.Manager);
        var request = new ServiceSpecificRequest { Datacenter = "dc1", ServiceName = "web", Token = _leader.Manager };
        await _client.Services.CallAsync(HealthMethods.ServiceNodes, request);
        var first = await _client.Services.CallAsync(HealthMethods.ServiceNodes, request);
        var second = await _client.Services.CallAsync(HealthMethods.ServiceNodes, request);
        Assert.Same(first.Value, second.Value);
        Assert.Equal((5, ResultOrigin.Held, ""), (second.Value.Count, second.Meta.Origin, request.HeldVersion));
        Assert.Null(second.Meta.Patch);
    }

    [Fact]
    public async Task Each_token_sees_only_its_own_rows()
    {
        string[] secrets = [_leader.Manager, await _leader.SecretAsync(OneNode), await _leader.SecretAsync(AllNodes)];
        string nothing = await _leader.SecretAsync("");
        await HoldAsync(Web, _leader.Manager);
        for (int round = 0; round < 3; round++)
        {
            Assert.Equal("[]", (await AssertSameAsync(Web, nothing)).Body.Trim());
            foreach (string secret in secrets)
            {
                Assert.Equal(secret == secrets[1] ? 1 : 5, (await AssertSameAsync(Web, secret)).Json.GetArrayLength());
                Assert.True(round == 0 || _client.WasUnchanged);
            }
        }
    }

    [Fact]
    public async Task Changed_policy_and_deleted_token_take_effect_immediately()
    {
        AclToken token = null!;
        string secret = await _leader.SecretAsync(AllNodes, created => token = created);
        await HoldAsync(Web, secret);

        foreach ((string rules, int count) in new[] { (OneNode, 1), (AllNodes, 5) })
        {
            string id = token.Policies![0].Id;
            var policy = new AclPolicy { Id = id, Name = id, Rules = rules };
            await _leader.ProposeAsync(CommandType.AclPolicySet, new AclPolicySetRequest([policy]), AclPolicySetRequestCodec.Write);
            Assert.Equal(count, (await AssertSameAsync(Web, secret)).Json.GetArrayLength());
        }

        await _leader.ProposeAsync(
            CommandType.AclTokenDelete, new AclTokenDeleteRequest([token.AccessorId]), AclTokenDeleteRequestCodec.Write);
        Assert.Equal(403, (await _client.GetAsync(Web, secret)).Status);
    }

    [Fact]
    public async Task Restore_replaces_the_held_rows()
    {
        using var save = new HttpRequestMessage(HttpMethod.Get, "/v1/snapshot");
        save.Headers.Add("X-Consul-Token", _leader.Manager);
        using HttpResponseMessage saved = await _leader.Server.Http.Client.SendAsync(save);
        byte[] archive = await saved.Content.ReadAsByteArrayAsync();
        await RegisterAsync("a1", tag: "later");
        await HoldAsync(Web, _leader.Manager);

        Reply restored = await _leader.Server.SendAsync(HttpMethod.Put, "/v1/snapshot", archive, ("X-Consul-Token", _leader.Manager));
        Assert.Equal(200, restored.Status);
        Assert.DoesNotContain("later", (await AssertSameAsync(Web, _leader.Manager)).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_server_does_not_recognize_the_version()
    {
        await HoldAsync(Web, _leader.Manager);
        await using TestPort restarted = TestPort.Open(_leader.Server);
        _client.Server = restarted.Address;
        await AssertSameAsync(Web, _leader.Manager);
        Assert.Equal(5, _client.ReceivedRows);
    }

    [Fact]
    public async Task Follower_relays_the_version_and_the_patch()
    {
        await using TestServer follower = await FollowAsync(_port);
        await using TestPort port = TestPort.Open(follower);
        await HoldAsync(Web, _leader.Manager);

        _client.Server = port.Address;
        await AssertSameAsync(Web, _leader.Manager);
        Assert.True(_client.WasUnchanged);
        await RegisterAsync("a2", status: "critical");
        await AssertSameAsync(Web, _leader.Manager);
        Assert.Equal(1, _client.ReceivedRows);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Leader_without_conditional_reads_sends_complete_results(bool isForwarded)
    {
        var current = HealthMethods.ServiceNodes;
        var old = new ServiceMethod<ServiceSpecificRequest, IReadOnlyList<CheckServiceNode>>(
            current.Name, current.Route, RpcScheduling.ThreadPool, current.WriteRequest, current.ReadRequest,
            ReplyForm.List("Nodes", CheckServiceNodeCodec.Write, CheckServiceNodeCodec.Read))
        {
            Access = current.Access,
        };
        await using TestPort port = TestPort.Open(
            new MethodTable().Serve(old, request => _leader.Server.Services.CallAsync(current, request)));
        await using TestServer follower = await FollowAsync(port);
        await using TestPort followerPort = TestPort.Open(follower);
        await HoldAsync(Web, _leader.Manager);

        _client.Server = isForwarded ? followerPort.Address : port.Address;
        await RegisterAsync("a2", status: "critical");
        await AssertSameAsync(Web, _leader.Manager);
        Assert.Null(_client.LastPatch);

        _client.Server = _port.Address;
        for (int i = 0; i <= HeldResults.BackoffReads; i++) await AssertSameAsync(Web, _leader.Manager);
        Assert.Equal(1, _client.ReceivedRows);
    }

    [Theory]
    [InlineData("?index=1")]
    [InlineData("?merge-central-config")]
    public async Task Blocking_and_merged_reads_are_not_conditional(string query)
    {
        for (int i = 0; i < 3; i++)
        {
            await AssertSameAsync(Web + query, _leader.Manager);
            Assert.Null(_client.LastPatch);
        }
    }

    private static async Task<TestServer> FollowAsync(TestPort leader)
    {
        TestServer follower = await TestServer.StartAsync(name: "n2");
        follower.Raft.Role = RaftRole.Follower;
        follower.Raft.LastContact = FakeConsensus.Ago(seconds: 0);
        follower.Raft.KnownLeader = follower.Know("n1", leader.Address);
        return follower;
    }

    private Task<string> RegisterAsync(string node, string status = "passing", string tag = "v1", string address = "10.0.0.1") =>
        _leader.ManageAsync("PUT", "/v1/catalog/register", $$$"""
            {"Node":"{{{node}}}","Address":"{{{address}}}","Service":{"Service":"web","Tags":["{{{tag}}}"]},
             "Check":{"CheckID":"c","Name":"c","ServiceID":"web","Status":"{{{status}}}"}}
            """);

    /// <summary>Repeats a read until the client holds its rows.</summary>
    private async Task HoldAsync(string target, string secret)
    {
        await AssertSameAsync(target, secret);
        Assert.Null(_client.LastPatch);
        await AssertSameAsync(target, secret);
        await AssertSameAsync(target, secret);
        Assert.True(_client.WasUnchanged);
    }

    private async Task<Reply> AssertSameAsync(string target, string secret)
    {
        Reply expected = await _leader.SendAsync("GET", target, null, secret);
        Reply actual = await _client.GetAsync(target, secret);
        Assert.Equal(
            (200, expected.Body, expected.Index, expected.Header(Filtered)),
            (actual.Status, actual.Body, actual.Index, actual.Header(Filtered)));
        return actual;
    }
}
