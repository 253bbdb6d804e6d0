using System.Text;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests idempotency keys, the leader's own retries, and the route that raises the state level.</summary>
public sealed class ExactlyOnceTests : IAsyncLifetime
{
    private const string Header = "Idempotency-Key";
    private const string RaiseLevel = "/v1/operator/raft/state-level?level=";

    private TestServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync(options: new ServerConfig { RpcHoldTimeout = TimeSpan.FromSeconds(7) });
        await _server.PutAsync("/v1/catalog/register", """{"Node":"a","Address":"10.0.0.1"}""");
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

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
        await _server.PutAsync(RaiseLevel + "2");
        Reply first = await SendAsync(target, body, "key-1", method);
        Assert.Equal((status, "key-1", null), (first.Status, first.Header(Header), first.Header(WriteRequests.ReplayedHeader)));

        await _server.DeleteAsync("/v1/kv/?recurse");
        if (method == "DELETE") await _server.PutAsync("/v1/kv/old", "2");
        await _server.PutAsync("/v1/catalog/deregister", """{"Node":"b"}""");
        await _server.PutAsync("/v1/catalog/register", """{"Node":"a","Address":"10.0.0.1"}""");
        KeyValuePair<string, ulong>[] indexes = [.. _server.Store.Current.IndexRows()];
        Reply retry = await SendAsync(target, body, "key-1", method);
        Assert.Equal((first.Status, first.Body), (retry.Status, retry.Body));
        Assert.Equal("true", retry.Header(WriteRequests.ReplayedHeader));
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
        Reply retry = await SendAsync(target, body, "key-1");
        Assert.Equal((first.Body, "true"), (retry.Body, retry.Header(WriteRequests.ReplayedHeader)));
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
    [InlineData("\"8e03978e-40d5\"", 1)]
    [InlineData("\"order 17\"", 1)]
    [InlineData("order 17", 1)]
    [InlineData("a", 256)]
    public async Task Key_of_any_form_is_honored(string text, int repeats)
    {
        string key = string.Concat(Enumerable.Repeat(text, repeats));
        await SendAsync("/v1/kv/k?cas=0", "v", key);
        Reply retry = await SendAsync("/v1/kv/k?cas=0", "v", key);
        Assert.Equal(("true", key), (retry.Body.Trim(), retry.Header(Header)));
    }

    [Theory]
    [InlineData("/v1/session/renew/$S", "key-1", null)]
    [InlineData("/v1/operator/kv-history/app/", "key-1", null)]
    [InlineData("/v1/kv/k", "", "Idempotency-Key is ignored because it is empty")]
    [InlineData("/v1/kv/k", "\"\"", "Idempotency-Key is ignored because it is empty")]
    public async Task Write_that_does_not_use_its_key_succeeds(string target, string key, string? warning)
    {
        await _server.PutAsync(RaiseLevel + "2");
        string session = await _server.CreateSessionAsync("""{"Node":"a","Checks":[]}""");
        Reply reply = await SendAsync(target.Replace("$S", session, StringComparison.Ordinal), "{}", key);
        Assert.Equal((200, null, warning), (reply.Status, reply.Header(Header), reply.Header(HttpExchange.WarningHeader)));
    }

    [Fact]
    public async Task Only_the_attempt_that_was_applied_is_not_marked_as_replayed()
    {
        Reply[] racing = await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => SendAsync("/v1/kv/k?cas=0", "v", "key-1")));
        Assert.All(racing, static reply => Assert.Equal("true", reply.Body.Trim()));
        Assert.Single(racing, static reply => reply.Header(WriteRequests.ReplayedHeader) is null);
    }

    [Fact]
    public async Task Old_server_prevents_the_raise_and_the_write_is_applied_without_its_key()
    {
        _server.FindLevelTags = static _ => null;
        Reply raise = await _server.PutAsync(RaiseLevel + "2");
        Assert.Equal((400, true), (raise.Status, RpcErrors.IsStateLevel(raise.Body)));
        Reply write = await SendAsync("/v1/kv/k", "v", "key-1");
        Assert.Equal((200, null), (write.Status, write.Header(Header)));
        Assert.Contains("below state level 2", write.Header(HttpExchange.WarningHeader), StringComparison.Ordinal);
        Assert.Equal((200, 0), ((await _server.GetAsync("/v1/kv/k")).Status, _server.Levels.Level));
    }

    [Fact]
    public async Task Write_that_raises_the_level_says_so()
    {
        Reply first = await _server.PutAsync("/v1/kv/k?ttl=1h", "v");
        Assert.Equal(Storage.Records.StateFeature.DescribeRaise(_server.Levels.Level), first.Header(HttpExchange.WarningHeader));
        Assert.Null((await _server.PutAsync("/v1/kv/k?ttl=1h", "v")).Header(HttpExchange.WarningHeader));
    }

    [Theory]
    [InlineData("", 400, 0)]
    [InlineData("0", 400, 0)]
    [InlineData("4", 200, 4)]
    [InlineData("5", 200, 5)]
    [InlineData("6", 400, 0)]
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
