using System.Text;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Tests.Http;

namespace Consul.Fast.Daemon.Tests.Server;

/// <summary>Tests the warnings about query parameters that a request does not use.</summary>
public sealed class IgnoredParameterTests : IAsyncLifetime
{
    private const string Header = HttpExchange.WarningHeader;

    /// <summary>The headers of a request that the fast path serves, and of one that Kestrel serves.</summary>
    private static readonly string[][] s_servingPaths = [[], ["Upgrade: none"]];

    private TestServer _server = null!;
    private ulong _first;

    public async ValueTask InitializeAsync()
    {
        _server = await TestServer.StartAsync();
        await _server.PutAsync("/v1/operator/kv-history/app/");
        await _server.PutAsync("/v1/kv/app/a", "1");
        _first = _server.Raft.LastIndex;
        await _server.PutAsync("/v1/kv/app/a", "2");
    }

    public async ValueTask DisposeAsync() => await _server.DisposeAsync();

    [Theory]
    [InlineData("PUT", "kv/app/a?TTL=5s", "\"TTL\" is ignored; did you mean \"ttl\"?")]
    [InlineData("PUT", "kv/app/a?expires=5s", "\"expires\" is ignored")]
    [InlineData("GET", "kv/app/a?CAS=0", "\"CAS\" is ignored")]
    [InlineData("DELETE", "kv/app/a?ttl=5s", "\"ttl\" is ignored")]
    [InlineData("GET", "kv/app/a?at=$I", "\"at\" is ignored; read an earlier version from /v1/kv-history/")]
    [InlineData("GET", "kv/app/a?view=1", "\"view\" is ignored; it needs ?changes")]
    [InlineData("GET", "kv/app/a?%0d%0a", "\"\\r\\n\" is ignored")]
    [InlineData("GET", "kv/app/a?f25db593-8c45-05d3-a882-c594ea925430", "\"f25db593-8c45-05d3-a882-...\" is ignored")]
    [InlineData("GET", "kv-history/app/a?At=$I", "\"At\" is ignored; did you mean \"at\"?")]
    [InlineData("GET", "kv-history/app/a?at=$I&limit=1", "\"limit\" is ignored")]
    [InlineData("PUT", "kv-rollback/app/a?at=$I&reason=typo", "\"reason\" is ignored")]
    [InlineData("PUT", "operator/kv-history/app/?max-age=1h", "\"max-age\" is ignored")]
    [InlineData("GET", "operator/kv-history?filter=x", "\"filter\" is ignored")]
    [InlineData("PUT", "operator/raft/state-level?level=1&force", "\"force\" is ignored")]
    public async Task Request_is_served_with_a_warning(string method, string target, string warning)
    {
        Reply reply = await SendAsync(method, target);
        Assert.Equal((200, "query parameter " + warning), (reply.Status, reply.Header(Header)));
    }

    [Theory]
    [InlineData("PUT", "kv/app/b?ttl=5s&flags=1&cas=0&dc=dc1&token=t&pretty")]
    [InlineData("DELETE", "kv/app/?recurse")]
    [InlineData("GET", "kv/app/?keys&separator=/&stale&index=1&wait=1s")]
    [InlineData("GET", "kv-history/app/?recurse&limit=1&keys&consistent")]
    [InlineData("PUT", "kv-rollback/app/?recurse&at=$I&dry-run")]
    public async Task Known_parameters_get_no_warning(string method, string target)
    {
        Reply reply = await SendAsync(method, target);
        Assert.Equal((200, null), (reply.Status, reply.Header(Header)));
    }

    [Theory]
    [InlineData("dryrun")]
    [InlineData("dry_run")]
    [InlineData("CAS=1")]
    public async Task Rollback_with_a_misspelled_safeguard_changes_nothing(string parameter)
    {
        Reply reply = await SendAsync("PUT", $"kv-rollback/app/a?at=$I&{parameter}");
        Assert.Equal((400, "2"), (reply.Status, (await _server.GetAsync("/v1/kv/app/a?raw")).Body));
        Assert.Contains("did you mean", reply.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PUT", "kv/app/a?CAS=0")]
    [InlineData("PUT", "kv/app/a?flags=1&%43as=0")]
    [InlineData("PUT", "kv/app/a?Acquire=a")]
    [InlineData("PUT", "kv/app/a?RELEASE=a")]
    [InlineData("DELETE", "kv/app/a?Cas=1")]
    [InlineData("DELETE", "kv/app/?recurse&CAS=1")]
    [InlineData("PUT", "kv-refresh/app/a?CAS=1")]
    [InlineData("DELETE", "kv-history/app/a?Dry-Run")]
    [InlineData("PUT", "config?CAS=1", """{"Kind": "service-defaults", "Name": "web"}""")]
    [InlineData("DELETE", "config/service-defaults/web?CAS=1")]
    [InlineData("PUT", "operator/autopilot/configuration?CAS=1")]
    public async Task Write_with_a_condition_in_another_case_changes_nothing(string method, string target, string body = "{}")
    {
        ulong index = _server.Raft.LastIndex;
        foreach (string[] headers in s_servingPaths)
        {
            RawResponse response = await _server.Http.SendRawAsync(method, "/v1/" + target, body, headers);
            Assert.Equal((400, index), (response.Status, _server.Raft.LastIndex));
            Assert.Contains("did you mean", response.Body, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("app?recurse=false", 200, "app/a")]
    [InlineData("app?recurse=no", 200, "app/a")]
    [InlineData("app?recurse=OFF", 200, "app/a")]
    [InlineData("app?recurse=0", 200, "app/a")]
    [InlineData("app?recurse=False&cas=1", 200, "app app/a")]
    [InlineData("?recurse=false", 400, "app app/a")]
    [InlineData("app?recurse", 200, "")]
    [InlineData("app?recurse=", 200, "")]
    [InlineData("app?recurse=true", 200, "")]
    public async Task Delete_is_recursive_unless_the_flag_is_false(string target, int status, string remaining)
    {
        foreach (string[] headers in s_servingPaths)
        {
            await _server.PutAsync("/v1/kv/app", "1");
            await _server.PutAsync("/v1/kv/app/a", "1");
            Assert.Equal(status, (await _server.Http.SendRawAsync("DELETE", "/v1/kv/" + target, "", headers)).Status);
            Assert.Equal(remaining, string.Join(' ', (await _server.GetAsync("/v1/kv/?keys")).Json.EnumerateArray()));
        }
    }

    [Fact]
    public async Task False_recurse_flag_limits_a_rollback_but_not_a_read()
    {
        await SendAsync("PUT", "kv-rollback/app/?at=$I&recurse=false");
        Assert.Equal("2", (await _server.GetAsync("/v1/kv/app/a?raw")).Body);
        Assert.Equal(1, (await _server.GetAsync("/v1/kv/app/?recurse=false")).Json.GetArrayLength());
    }

    [Fact]
    public async Task Blocking_query_keeps_its_warnings_whose_number_is_limited()
    {
        Reply reply = await SendAsync("GET", $"kv/app/a?index={_server.Raft.LastIndex}&wait=20ms&a&b&c&d&e&f");
        Assert.Equal(4, reply.Headers.GetValues(Header).Count());
    }

    private Task<Reply> SendAsync(string method, string target) => _server.SendAsync(
        new HttpMethod(method), "/v1/" + target.Replace("$I", $"{_first}", StringComparison.Ordinal), Encoding.UTF8.GetBytes("{}"));
}
