using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using static Consul.Fast.Daemon.Tests.Changes.ChangeText;

namespace Consul.Fast.Daemon.Tests.Changes;

public sealed class KvChangeAclTests : IAsyncLifetime
{
    private const string Partial = """key_prefix "a/open/" { policy = "read" }""";
    private const string Whole = """key_prefix "a/" { policy = "read" }""";

    private GuardedAgent _agent = null!;

    public async ValueTask InitializeAsync()
    {
        _agent = await GuardedAgent.StartAsync();
        await _agent.ManageAsync("PUT", "/v1/kv/a/open/1", "x");
        await _agent.ManageAsync("PUT", "/v1/kv/a/secret", "x");
    }

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    [Fact]
    public async Task Unreadable_keys_are_hidden_and_do_not_end_a_wait()
    {
        string token = await _agent.SecretAsync(Partial);
        RpcResult<KvChangeSet> first = await NextAsync(Request("a/", 0, token: token));
        Assert.Equal(("resync a/open/1=x", true), (Format(first), first.Meta.FilteredByAcls));
        Assert.NotEqual(IChangeSet.FullView, first.Value.View);

        Task<RpcResult<KvChangeSet>> waiting = await WaitAsync(first.Value, token);
        await _agent.ManageAsync("PUT", "/v1/kv/a/secret", "y");
        await _agent.ManageAsync("DELETE", "/v1/kv/a/?recurse");
        Assert.Equal(("a/open/1", true), (Format(await waiting), (await waiting).Meta.FilteredByAcls));
        Assert.Equal(403, (await _agent.SendAsync("GET", "/v1/kv/a/secret?changes&index=1", null, token)).Status);
    }

    [Theory]
    [InlineData(Partial, Whole, "resync a/open/1=y a/secret=x")]
    [InlineData(Whole, Partial, "resync a/open/1=y")]
    [InlineData(Whole, "", "resync")]
    [InlineData(Whole, """key_prefix "" { policy = "write" }""", "a/open/1=y")]
    public async Task Changed_permissions_cause_a_resync_unless_all_keys_stay_readable(string before, string after, string expected)
    {
        string token = await _agent.SecretAsync(before);
        KvChangeSet first = (await NextAsync(Request("a/", 0, token: token))).Value;
        Task<RpcResult<KvChangeSet>> waiting = await WaitAsync(first, token);
        var policy = new AclPolicy { Id = GetToken(token).Policies![0].Id, Name = "changed", Rules = after };
        await _agent.ProposeAsync(CommandType.AclPolicySet, new AclPolicySetRequest([policy]), AclPolicySetRequestCodec.Write);
        await _agent.ManageAsync("PUT", "/v1/kv/a/open/1", "y");

        Assert.Equal(expected, Format(await waiting));
        Assert.Equal(expected, Format(await NextAsync(Request("a/", first.Index, first.View, token))));
    }

    [Theory]
    [InlineData("PUT", "/v1/kv/a/secret", "y", "resync a/open/1=x a/secret=y")]
    [InlineData("DELETE", "/v1/kv/a/secret", null, "resync a/open/1=x")]
    [InlineData("PUT", "/v1/kv/a/new", "y", "a/open/1=x; a/secret=x; a/new=y")]
    public async Task New_token_gets_a_resync_instead_of_superseded_values(string method, string target, string? body, string expected)
    {
        await _agent.ManageAsync(method, target, body);
        string token = await _agent.SecretAsync(Whole);
        // The subscription of an older token does not serve the new one.
        Assert.StartsWith("a/open/1=x; a/secret=x; ", await ReadFromStartAsync(_agent.Manager), StringComparison.Ordinal);
        Assert.Equal(expected, await ReadFromStartAsync(token));
        Assert.Equal(expected, await ReadFromStartAsync(token));
    }

    [Fact]
    public async Task Value_that_its_own_transaction_overwrites_is_superseded()
    {
        await _agent.ManageAsync(
            "PUT", "/v1/txn", """[{"KV":{"Verb":"set","Key":"k","Value":"eA=="}},{"KV":{"Verb":"set","Key":"k","Value":"eQ=="}}]""");
        string token = await _agent.SecretAsync("""key "k" { policy = "read" }""");
        Assert.Equal("resync k=y", Format(await NextAsync(Request("k", 1, token: token))));
    }

    [Fact]
    public async Task Superseded_values_of_unreadable_keys_cause_no_resync()
    {
        await _agent.ManageAsync("PUT", "/v1/kv/a/secret", "y");
        Assert.Equal("a/open/1=x", await ReadFromStartAsync(await _agent.SecretAsync(Partial)));
    }

    [Fact]
    public async Task Deleted_token_gets_neither_new_nor_retained_changes()
    {
        string token = await _agent.SecretAsync(Whole);
        KvChangeSet first = (await NextAsync(Request("a/", 0, token: token))).Value;
        Task<RpcResult<KvChangeSet>> waiting = await WaitAsync(first, token);
        await _agent.ManageAsync("PUT", "/v1/kv/a/secret", "y");
        waiting = await WaitAsync((await waiting).Value, token);
        var deletion = new AclTokenDeleteRequest([GetToken(token).AccessorId]);
        await _agent.ProposeAsync(CommandType.AclTokenDelete, deletion, AclTokenDeleteRequestCodec.Write);

        Assert.True(RpcErrors.IsTokenNotFound(Format(await NextAsync(Request("a/", first.Index, first.View, token)))));
        await _agent.ManageAsync("PUT", "/v1/kv/a/secret", "z");
        Assert.True(RpcErrors.IsTokenNotFound(Format(await waiting)));
    }

    [Fact]
    public async Task Key_list_policy_applies_to_a_prefix()
    {
        await using GuardedAgent agent =
            await GuardedAgent.StartAsync(new AclConfig { Enabled = true, DefaultPolicy = "deny", EnableKeyListPolicy = true });
        string token = await agent.SecretAsync(Whole);
        Assert.Equal(403, (await agent.SendAsync("GET", "/v1/kv/a/?changes&recurse", null, token)).Status);
        Assert.Equal(200, (await agent.SendAsync("GET", "/v1/kv/a/1?changes", null, token)).Status);
    }

    private AclToken GetToken(string secret) => _agent.Server.Store.Current.AclTokenBySecret(secret, null).Value!;

    private async Task<string> ReadFromStartAsync(string token) => Format(await NextAsync(Request("a/", 1, token: token)));

    private Task<RpcResult<KvChangeSet>> NextAsync(KvChangesRequest request) =>
        _agent.Server.Changes.NextAsync(request).AsTask().WaitAsync(Until.Deadline);

    /// <summary>Returns the pending request once it waits on the agent, and its subscription on the server.</summary>
    private async Task<Task<RpcResult<KvChangeSet>>> WaitAsync(KvChangeSet last, string token)
    {
        Task<RpcResult<KvChangeSet>> waiting = NextAsync(Request("a/", last.Index, last.View, token));
        await Until.True(() => _agent.Server.Changes.Waiting == 1 && _agent.Server.Store.Watches.Sleeping == 1, "the request waits");
        return waiting;
    }
}
