using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests idempotency keys, the leader's own retries, and the route that raises the state level.</summary>
public sealed class ExactlyOnceTests : IAsyncLifetime
{
    private const string Header = "Idempotency-Key";
    private const string RaiseLevel = "/v1/operator/raft/state-level?level=";

    private TestServer _server = null!;

    public async Task InitializeAsync()
    {
        _server = await TestServer.StartAsync(options: new ServerConfig { RpcHoldTimeout = TimeSpan.FromSeconds(7) });
        await _server.PutAsync("/v1/catalog/register", """{"Node":"a","Address":"10.0.0.1"}""");
    }

    public async Task DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("PUT", "/v1/kv/new?cas=0", "v", 200)]
    [InlineData("DELETE", "/v1/kv/old", "", 200)]
    [InlineData("PUT", "/v1/txn", """[{"KV":{"Verb":"cas","Key":"new","Index":0}},{"KV":{"Verb":"get","Key":"old"}}]""", 200)]
    [InlineData("PUT", "/v1/txn", """[{"KV":{"Verb":"check-not-exists","Key":"old"}},{"KV":{"Verb":"set","Key":"new"}}]""", 409)]
    [InlineData("PUT", "/v1/txn", """[{"Service":{"Verb":"set","Node":"a","Service":{"ID":"s","Service":"s"}}}]""", 200)]
    [InlineData("PUT", "/v1/session/create", """{"Node":"a","Checks":[]}""", 200)]
    [InlineData("PUT", "/v1/catalog/register", """{"Node":"b","Address":"10.0.0.2"}""", 200)]
    [InlineData("PUT", "/v1/catalog/deregister", """{"Node":"a"}""", 200)]
    public async Task Retry_returns_the_first_response_and_changes_nothing(string method, string target, string body, int status)
    {
        await _server.PutAsync("/v1/kv/old", "1");
        Reply first = await SendAsync(target, body, "key-1", method);
        Assert.Equal((status, "key-1", 2), (first.Status, first.Header(Header), _server.Levels.Level));

        await _server.DeleteAsync("/v1/kv/?recurse");
        if (method == "DELETE") await _server.PutAsync("/v1/kv/old", "2");
        await _server.PutAsync("/v1/catalog/deregister", """{"Node":"b"}""");
        await _server.PutAsync("/v1/catalog/register", """{"Node":"a","Address":"10.0.0.1"}""");
        KeyValuePair<string, ulong>[] indexes = [.. _server.Store.Current.IndexRows()];
        Reply retry = await SendAsync(target, body, "key-1", method);
        Assert.Equal((first.Status, first.Body), (retry.Status, retry.Body));
        Assert.Equal(indexes, _server.Store.Current.IndexRows());
    }

    [Theory]
    [InlineData("/v1/kv/lock?acquire=$S", "")]
    [InlineData("/v1/txn", """[{"KV":{"Verb":"lock","Key":"lock","Session":"$S"}}]""")]
    public async Task Retry_of_an_acquisition_ignores_a_later_lock_delay(string target, string body)
    {
        string session = await _server.CreateSessionAsync("""{"Node":"a","Checks":[],"LockDelay":"60s"}""");
        (target, body) = (target.Replace("$S", session, StringComparison.Ordinal), body.Replace("$S", session, StringComparison.Ordinal));
        Reply first = await SendAsync(target, body, "key-1");
        await _server.PutAsync($"/v1/session/destroy/{session}");
        Assert.Equal(first.Body, (await SendAsync(target, body, "key-1")).Body);
        Assert.NotEqual(first.Body, (await SendAsync(target, body, "key-2")).Body);
    }

    [Theory]
    [InlineData("/v1/kv/k", "other")]
    [InlineData("/v1/kv/k?flags=1", "v")]
    [InlineData("/v1/session/create", """{"Node":"a","Checks":[]}""")]
    public async Task Key_of_a_different_request_is_rejected(string target, string body)
    {
        await SendAsync("/v1/kv/k", "v", "key-1");
        Reply reply = await SendAsync(target, body, "key-1");
        Assert.Equal((422, RpcErrors.KeyReused), (reply.Status, reply.Body));
    }

    [Theory]
    [InlineData("/v1/kv/k", "", 1, "Invalid Idempotency-Key")]
    [InlineData("/v1/kv/k", "a b", 1, "Invalid Idempotency-Key")]
    [InlineData("/v1/kv/k", "a", 256, "Invalid Idempotency-Key")]
    [InlineData("/v1/connect/ca/configuration", "a", 1, "not supported by this endpoint")]
    [InlineData("/v1/operator/autopilot/configuration", "a", 255, "not supported by this endpoint")]
    public async Task Unusable_key_is_a_bad_request(string target, string text, int repeats, string expected)
    {
        int proposals = _server.Raft.Proposals;
        Reply reply = await SendAsync(target, "{}", string.Concat(Enumerable.Repeat(text, repeats)));
        Assert.Equal((400, proposals), (reply.Status, _server.Raft.Proposals));
        Assert.Contains(expected, reply.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Old_server_prevents_keys_and_the_raise()
    {
        _server.FindLevelTags = static _ => null;
        foreach (Reply reply in (Reply[])[await SendAsync("/v1/kv/k", "v", "key-1"), await _server.PutAsync(RaiseLevel + "2")])
            Assert.Equal((400, true), (reply.Status, RpcErrors.IsStateLevel(reply.Body)));
        Assert.Equal((404, 0), ((await _server.GetAsync("/v1/kv/k")).Status, _server.Levels.Level));
    }

    [Theory]
    [InlineData("", 400, 0)]
    [InlineData("0", 400, 0)]
    [InlineData("4", 400, 0)]
    [InlineData("1", 200, 1)]
    [InlineData("2", 200, 2)]
    [InlineData("3", 200, 3)]
    public async Task Operator_raises_the_level(string level, int status, int expected) =>
        Assert.Equal((status, expected), ((await _server.PutAsync(RaiseLevel + level)).Status, _server.Levels.Level));

    [Fact]
    public async Task Level_is_never_lowered()
    {
        await _server.PutAsync(RaiseLevel + "2");
        Assert.Equal((200, 2), ((await _server.PutAsync(RaiseLevel + "1")).Status, _server.Levels.Level));
    }

    [Fact]
    public async Task Leader_retries_its_own_write_only_at_level_2()
    {
        _server.Raft.ErrorAfterCommit = RaftErrors.LeadershipLost;
        Assert.Equal((500, 0), ((await _server.PutAsync("/v1/kv/a?cas=0", "v")).Status, _server.Levels.Level));
        Assert.Equal((byte)CommandType.Kvs, _server.Raft.Log[_server.Raft.LastIndex][0]);

        await _server.PutAsync(RaiseLevel + "2");
        int proposals = _server.Raft.Proposals;
        _server.Raft.ErrorAfterCommit = RaftErrors.LeadershipLost;
        Assert.Equal("true", (await _server.PutAsync("/v1/kv/b?cas=0", "v")).Body.Trim());
        Assert.Equal(proposals + 2, _server.Raft.Proposals);
    }

    private Task<Reply> SendAsync(string target, string body, string key, string method = "PUT") =>
        _server.SendAsync(new HttpMethod(method), target, Encoding.UTF8.GetBytes(body), (Header, key));
}
