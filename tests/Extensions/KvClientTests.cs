using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Extensions.Tests;

public sealed class KvClientTests : IDisposable
{
    private static readonly byte[] s_one = "one"u8.ToArray(), s_two = "two"u8.ToArray();

    private readonly LogRecorder _log = new();
    private ServiceProvider? _services;

    public void Dispose()
    {
        _services?.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task Key_with_a_ttl_is_refreshed_and_expires()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        ConsulKvClient kv = Connect(agent.Connect);

        await kv.PutAsync("lease", s_one, new() { Ttl = TimeSpan.FromSeconds(90.5), Flags = ulong.MaxValue });
        KvEntry entry = (await kv.GetAsync("lease"))!;
        Assert.Equal(("one", TimeSpan.FromSeconds(90.5), ulong.MaxValue), (Encoding.UTF8.GetString(entry.Value.Span), entry.Ttl, entry.Flags));
        Assert.True(await kv.RefreshAsync("lease"));
        KvEntry refreshed = (await kv.GetAsync("lease"))!;
        Assert.Equal(entry.ModifyIndex, refreshed.ModifyIndex);
        Assert.True(refreshed.ExpiresAt >= entry.ExpiresAt);

        await kv.PutAsync("lease", s_one, new() { Ttl = TimeSpan.FromSeconds(1) });
        await Until.True(async () => await kv.GetAsync("lease") is null);
        Assert.False(await kv.RefreshAsync("lease"));

        await kv.PutAsync("permanent", default);
        Assert.Equal(HttpStatusCode.Conflict, (await Assert.ThrowsAsync<ConsulAgentException>(() => kv.RefreshAsync("permanent"))).StatusCode);
        var invalid = await Assert.ThrowsAsync<ConsulAgentException>(() => kv.PutAsync("lease", s_one, new() { Ttl = TimeSpan.FromSeconds(-1) }));
        Assert.Contains("TTL", invalid.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task History_lists_versions_and_rolls_back()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { EnableAcls = true });
        ConsulKvClient kv = Connect(agent.Connect);
        await agent.PutAsync("operator/kv-history/shop/", "{}");
        await kv.PutAsync("shop/color", s_one, new() { Ttl = TimeSpan.FromMinutes(90) });
        await kv.PutAsync("shop/color", s_two);
        await kv.DeleteAsync("shop/color");

        IReadOnlyList<KvVersion> versions = await kv.GetHistoryAsync("shop/color");
        Assert.Equal(
            [(true, "", null), (false, "two", null), (false, "one", TimeSpan.FromMinutes(90))],
            versions.Select(static version => (version.Deleted, Encoding.UTF8.GetString(version.Value.Span), version.Ttl)));
        Assert.All(versions, static version => Assert.True(version is { Time: not null, AccessorId.Length: 36 }));
        Assert.Single(await kv.GetHistoryAsync("shop/color", limit: 1));

        Assert.False((await kv.RollbackAsync("shop/color", versions[2].Index, new() { Cas = versions[1].Index })).Succeeded);
        Assert.True((await kv.RollbackAsync("shop/color", versions[2].Index, new() { Cas = versions[0].Index })).Succeeded);
        Assert.Equal(s_one, (await kv.GetAsync("shop/color"))!.Value.ToArray());

        string session = JsonDocument.Parse(await agent.PutAsync("session/create")).RootElement.GetProperty("ID").GetString()!;
        await agent.PutAsync($"kv/shop/color?acquire={session}");
        Assert.False((await kv.RollbackAsync("shop/color", versions[1].Index)).Succeeded);
        var uncovered = await Assert.ThrowsAsync<ConsulAgentException>(() => kv.GetHistoryAsync("other"));
        Assert.Contains("no history rule covers", uncovered.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Idempotent_write_is_applied_once_and_retried_through_a_restart()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { Persistent = true });
        ConsulKvClient kv = Connect(agent.Connect);
        var create = new KvPutOptions { Cas = 0, IdempotencyKey = "order-17" };
        Assert.Equal(new(Succeeded: true, IsReplayed: false), await kv.PutAsync("order", s_one, create));

        await agent.StopAsync();
        Task<KvWriteResult> repeated = kv.PutAsync("order", s_one, create);
        await Assert.ThrowsAsync<ConsulAgentException>(() => kv.PutAsync("order", s_two));
        await agent.RestartAsync();

        Assert.Equal(new(Succeeded: true, IsReplayed: true), await repeated);
        Assert.False((await kv.PutAsync("order", s_one, new() { Cas = 0 })).Succeeded);
        var reused = await Assert.ThrowsAsync<ConsulAgentException>(() => kv.PutAsync("order", s_two, create));
        Assert.Equal(HttpStatusCode.UnprocessableEntity, reused.StatusCode);
        var delete = new KvWriteOptions { Cas = (await kv.GetAsync("order"))!.ModifyIndex, IdempotencyKey = "cancel-17" };
        Assert.Equal(new(Succeeded: true, IsReplayed: false), await kv.DeleteAsync("order", delete));
        Assert.Equal(new(Succeeded: true, IsReplayed: true), await kv.DeleteAsync("order", delete));
    }

    [Fact]
    public async Task Lost_response_is_retried_with_the_same_key_and_token()
    {
        await using ScriptedAgent agent = await ScriptedAgent.StartAsync();
        ConsulAgentOptions? options = null;
        ConsulKvClient kv = Connect(each => (options, each.Address, each.Token) = (each, agent.Address, "first"));
        Task<KvWriteResult> write = kv.PutAsync("order", s_one, new() { IdempotencyKey = "17" });

        await (await agent.AcceptAsync()).RespondAsync(200);
        ScriptedAgent.Exchange lost = await agent.AcceptAsync();
        options!.Token = "second";
        lost.Abort();
        await (await agent.AcceptAsync()).RespondAsync(200);
        ScriptedAgent.Exchange retry = await agent.AcceptAsync();
        await retry.RespondAsync(200, "true", ("X-Consul-Warning", "the key was ignored"));

        Assert.True((await write).Succeeded);
        Assert.Equal(("PUT /v1/kv/order", "17", "first"), (retry.Target, retry.Headers["Idempotency-Key"], retry.Headers["X-Consul-Token"]));
        Assert.Equal(1, _log.Count("the key was ignored"));
    }

    [Fact]
    public async Task Retries_end_at_the_timeout()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { Persistent = true });
        await agent.StopAsync();
        ConsulKvClient kv = Connect(options => (options.Address, options.Timeout) = (agent.Address.OriginalString, TimeSpan.FromSeconds(0.5)));

        await Assert.ThrowsAsync<ConsulAgentException>(() => kv.DeleteAsync("order", new() { IdempotencyKey = "17" }).WaitAsync(Until.Deadline));
    }

    [Fact]
    public async Task Agent_that_would_ignore_a_ttl_gets_no_write()
    {
        await using ScriptedAgent agent = await ScriptedAgent.StartAsync();
        Task write = Connect(options => options.Address = agent.Address).PutAsync("lease", s_one, new() { Ttl = TimeSpan.FromSeconds(5) });

        ScriptedAgent.Exchange check = await agent.AcceptAsync();
        await check.RespondAsync(404);

        Assert.Equal("OPTIONS /v1/kv-refresh/", check.Target);
        Assert.Contains("must run Consul.Fast", (await Assert.ThrowsAsync<ConsulAgentException>(() => write)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Key_names_reach_the_agent_unchanged()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        ConsulKvClient kv = Connect(agent.Connect);

        await kv.PutAsync("a b/?ttl=1s#%2F+ü", default);
        await Assert.ThrowsAsync<ConsulAgentException>(() => kv.PutAsync("a/../b", s_one));
        await Assert.ThrowsAsync<ArgumentException>(() => kv.PutAsync("/a", s_one));
        await Assert.ThrowsAsync<ArgumentException>(() => kv.DeleteAsync(""));
        await Assert.ThrowsAsync<ArgumentException>(() => kv.DeleteAsync("a", new() { IdempotencyKey = "" }));

        Assert.Equal("a b/?ttl=1s#%2F+ü", (string?)Assert.Single((await agent.GetAsync("kv/?keys")).AsArray()));
        Assert.True((await kv.GetAsync("a b/?ttl=1s#%2F+ü"))!.Value.IsEmpty);
    }

    [Theory]
    [InlineData("1h2m3.5s", 3_723_500)]
    [InlineData("1500ms", 1500)]
    [InlineData(".5m", 30_000)]
    [InlineData("2000000µs1000000ns", 2001)]
    public void Durations_are_read(string text, int milliseconds) => Assert.Equal(
        TimeSpan.FromMilliseconds(milliseconds),
        JsonSerializer.Deserialize($$"""[{"Key":"k","TTL":"{{text}}"}]""", AgentJson.Default.KvEntryArray)![0].Ttl);

    private ConsulKvClient Connect(Action<ConsulAgentOptions> configure)
    {
        _services = new ServiceCollection().AddConsulAgent(configure).AddLogging(logging => logging.AddProvider(_log)).BuildServiceProvider();
        return _services.GetRequiredService<ConsulKvClient>();
    }
}
