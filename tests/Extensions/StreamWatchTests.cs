using System.Text;
using Microsoft.Extensions.Configuration;
using Exchange = Consul.Fast.Extensions.Tests.ScriptedAgent.Exchange;

namespace Consul.Fast.Extensions.Tests;

/// <summary>The handling of broken streams, which configuration and discovery share.</summary>
public sealed class StreamWatchTests : IAsyncLifetime, IDisposable
{
    private const string Secret = "secret-token";

    private readonly FakeTimeProvider _time = new();
    private readonly LogRecorder _log = new();
    private readonly ConfigurationManager _configuration = new();
    private readonly ConsulAgentOptions _options = new() { Token = Secret, Timeout = TimeSpan.FromDays(1) };
    private ScriptedAgent _agent = null!;
    private Exchange _first = null!;

    public async ValueTask InitializeAsync()
    {
        _agent = await ScriptedAgent.StartAsync();
        _options.Address = _agent.Address;
        Task loading = Task.Run(() =>
            _configuration.AddConsulKv("app/", source => (source.Agent, source.LoggerFactory, source.TimeProvider) = (_options, _log, _time)));
        _first = await _agent.AcceptAsync();
        await _first.SendEventsAsync(Resync(50, "A", "1"));
        await loading;
    }

    public async ValueTask DisposeAsync()
    {
        _configuration.Dispose();
        await _agent.DisposeAsync();
        Dispose();
    }

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Silent_connection_is_replaced_and_resumes_at_the_last_position()
    {
        for (int i = 0; i < 3; i++)
        {
            _time.Advance(StreamWatch.IdleTimeout - TimeSpan.FromSeconds(1));
            await _first.SendEventsAsync($": keep-alive\nid: 6{i}-view\n\nevent: stale\ndata: {{}}\n\n");
            await Until.True(() => _log.Count("may be delayed") == i + 1);
        }

        Assert.False(_first.Ended.IsCompleted);
        _time.Advance(StreamWatch.IdleTimeout);
        await _log.WaitForAsync("The agent sent nothing for 45 s");

        Assert.Equal("62-view", (await AcceptRetryAsync()).Headers["Last-Event-ID"]);
        Assert.Equal("1", _configuration["A"]);
    }

    [Fact]
    public async Task Resync_with_a_lower_index_replaces_everything()
    {
        await _first.SendEventsAsync("event: future\ndata: ?\n\n" + Resync(7, "B", "2"));
        await Until.True(() => ConfigurationTests.Describe(_configuration) == "B=2");
        _first.End();

        Assert.Equal("7-view", (await AcceptRetryAsync()).Headers["Last-Event-ID"]);
    }

    [Fact]
    public async Task Incomplete_event_is_neither_applied_nor_skipped()
    {
        await _first.SendEventsAsync(Resync(51, "A", "2")[..^1]);
        _first.End();

        Assert.Equal("50-view", (await AcceptRetryAsync()).Headers["Last-Event-ID"]);
        Assert.Equal("1", _configuration["A"]);
    }

    [Theory]
    [InlineData("change", "{\"Changes\":[")]
    [InlineData("resync", "{}")]
    [InlineData("resync", "null")]
    public async Task Invalid_event_keeps_the_result_and_requests_a_resync(string type, string data)
    {
        await _first.SendEventsAsync($"event: {type}\nid: 51-view\ndata: {data}\n\n");

        Assert.DoesNotContain("Last-Event-ID", (await AcceptRetryAsync()).Headers);
        await _log.WaitForAsync("invalid event");
        Assert.Equal("1", _configuration["A"]);
    }

    [Fact]
    public async Task Errors_are_logged_once_and_without_the_token()
    {
        await _first.SendEventsAsync($"event: error\ndata: {{\"Error\":\"{Secret} expired\"}}\n\n");
        for (int i = 0; i < 3; i++) await (await AcceptRetryAsync()).RespondAsync(502, $"bad gateway for {Secret}");
        await (await AcceptRetryAsync()).RespondAsync(307, header: ("Location", $"{_agent.Address}/elsewhere"));
        Exchange last = await AcceptRetryAsync();
        await last.RespondAsync(404);
        await (await _agent.AcceptAsync()).RespondAsync(404, "no such page");

        await _log.WaitForAsync("status 404: no such page");
        Assert.Equal("GET /v1/stream/kv/app/?recurse", last.Target);
        Assert.DoesNotContain("Last-Event-ID", last.Headers);
        Assert.Equal(1, _log.Count("The agent ended the stream: <hidden> expired"));
        Assert.Equal(1, _log.Count("status 502: bad gateway for <hidden>"));
        Assert.DoesNotContain(Secret, _log.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Blocking_queries_replace_the_stream_while_the_servers_run_Consul()
    {
        await _first.SendEventsAsync("event: error\ndata: {\"Error\":\"Change streams are not supported by a server that runs Consul\"}\n\n");
        Exchange query = await _agent.AcceptAsync();
        Assert.Equal("GET /v1/kv/app/?recurse", query.Target);
        await query.RespondAsync(200, """[{"Key":"app/B","Value":"Mg=="}]""", ("X-Consul-Index", "60"));
        await Until.True(() => ConfigurationTests.Describe(_configuration) == "B=2");

        // A restore lowers the index, and leaves the prefix empty.
        query = await AcceptRetryAsync();
        Assert.Equal("GET /v1/kv/app/?recurse&index=60&wait=20s", query.Target);
        await query.RespondAsync(404, header: ("X-Consul-Index", "7"));
        query = await AcceptRetryAsync();
        Assert.Equal(("GET /v1/kv/app/?recurse&index=7&wait=20s", ""), (query.Target, ConfigurationTests.Describe(_configuration)));

        _time.Advance(StreamWatch.StreamRetryInterval);
        await query.RespondAsync(404, header: ("X-Consul-Index", "7"));
        Exchange stream = await AcceptRetryAsync();
        Assert.Equal("GET /v1/stream/kv/app/?recurse", stream.Target);
        Assert.DoesNotContain("Last-Event-ID", stream.Headers);
        Assert.Equal((1, 0), (_log.Count("with blocking queries"), _log.Count("Warning")));
    }

    [Fact]
    public async Task New_token_replaces_a_working_stream()
    {
        _options.Token = "next";
        _time.Advance(TimeSpan.FromSeconds(15));
        await _first.SendEventsAsync(": keep-alive\n\n");

        Exchange next = await _agent.AcceptAsync();
        Assert.Equal("next", next.Headers["X-Consul-Token"]);
        Assert.DoesNotContain("Last-Event-ID", next.Headers);
    }

    [Fact]
    public async Task Disposal_closes_the_stream()
    {
        _configuration.Dispose();

        await _first.Ended.WaitAsync(Until.Deadline);
        Assert.Equal("", _log.Text);
    }

    [Theory]
    [InlineData("\n\n")]
    [InlineData("")]
    public async Task Event_size_is_limited(string end)
    {
        const int Limit = 100_000;
        string data = new('x', Limit - "data: ".Length);
        using var reader = new EventReader(new MemoryStream(Encoding.ASCII.GetBytes($"data: {data}\n\ndata: {data}x{end}")), Limit);

        Assert.Equal(data.Length, (await reader.ReadAsync(static () => { }, default))?.Data.Length);
        await Assert.ThrowsAsync<InvalidDataException>(async () => await reader.ReadAsync(static () => { }, default));
    }

    private static string Resync(int index, string key, string value) => $"event: resync\nid: {index}-view\n"
        + $$"""data: {"Entries":[{"Key":"app/{{key}}","Value":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(value))}}"}]}""" + "\n\n";

    /// <summary>Advances the clock through the backoff, and returns the next request.</summary>
    private async Task<Exchange> AcceptRetryAsync()
    {
        Task<Exchange> next = _agent.AcceptAsync();
        await _time.AdvanceUntil(TimeSpan.FromMilliseconds(50), () => next.IsCompleted);
        return await next;
    }
}
