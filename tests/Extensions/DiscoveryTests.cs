using System.Diagnostics;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;
using Yarp.ReverseProxy;
using Yarp.ReverseProxy.Model;
using static Consul.Fast.Extensions.Tests.Resolution;

namespace Consul.Fast.Extensions.Tests;

public sealed class DiscoveryTests(ITestOutputHelper output)
{
    /// <summary>The endpoint of a service without healthy instances. The tests send no request to it.</summary>
    private const string Fallback = "web:80";

    [Fact]
    public async Task HttpClient_balances_over_healthy_instances()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await using WebApplication one = await StartWebAsync(agent, "one"), two = await StartWebAsync(agent, "two", "localhost");
        var log = new LogRecorder();
        await using ServiceProvider services = CreateServices(agent).AddLogging(logging => logging.AddProvider(log)).BuildServiceProvider();
        using HttpClient http = services.GetRequiredService<IHttpClientFactory>().CreateClient();

        await ExpectFailoverAsync(agent, () => http.GetStringAsync("http://web/"));

        Assert.Equal("web", await http.GetStringAsync("http://web/host"));
        Assert.Equal("one", await http.GetStringAsync(one.Urls.Single()));
        await agent.PutAsync("agent/service/deregister/two");
        await Until.True(async () => await ResolveAsync(services, "http://web") == Fallback);
        Assert.Equal(1, log.Count("web has no healthy instance"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Grpc_channel_balances_over_healthy_instances(bool usesClientFactory)
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await using WebApplication one = await StartGrpcAsync(agent, "one"), two = await StartGrpcAsync(agent, "two");
        IServiceCollection collection = CreateServices(agent);
        collection.AddGrpcClient<Health.HealthClient>(static options => options.Address = new Uri("http://web"));
        await using ServiceProvider services = collection.BuildServiceProvider();
        using HttpClient http = services.GetRequiredService<IHttpClientFactory>().CreateClient();
        using var channel = GrpcChannel.ForAddress("http://web", new GrpcChannelOptions { HttpClient = http });
        Health.HealthClient client = usesClientFactory ? services.GetRequiredService<Health.HealthClient>() : new(channel);

        await ExpectFailoverAsync(agent, async () =>
        {
            using AsyncUnaryCall<HealthCheckResponse> call = client.CheckAsync(new HealthCheckRequest(), deadline: DateTime.UtcNow + Until.Deadline);
            await call;
            return call.GetTrailers().GetValue("instance")!;
        });
    }

    [Fact]
    public async Task Yarp_follows_the_instances_also_after_its_resolver_has_expired()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await using WebApplication one = await StartWebAsync(agent, "one"), two = await StartWebAsync(agent, "two", "localhost");
        var time = new FakeTimeProvider();
        WebApplicationBuilder builder = WebApps.CreateBuilder();
        builder.Services.AddSingleton<TimeProvider>(time).AddConsulAgent(agent.Connect);
        await using WebApplication proxy = await builder.StartGatewayAsync("http://web");
        using var http = new HttpClient { BaseAddress = new Uri(proxy.Urls.Single()) };
        ExpireProviders(time);

        await ExpectFailoverAsync(agent, () => http.GetStringAsync("/"));

        await agent.PutAsync("agent/check/fail/two");
        ClusterState cluster = proxy.Services.GetRequiredService<IProxyStateLookup>().GetClusters().Single();
        await Until.True(() => GetDestinations() is ["http://web/"]);
        await agent.PutAsync("agent/check/pass/one");
        await Until.True(() => GetDestinations().SequenceEqual([$"{one.Urls.Single()}/"]));
        Assert.Equal("one", await http.GetStringAsync("/"));

        string[] GetDestinations() => [.. cluster.DestinationsState.AvailableDestinations.Select(static each => each.Model.Config.Address)];
    }

    [Fact]
    public async Task Datacenter_group_is_followed_with_blocking_queries()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { Config = """datacenter_groups { all = ["*"] }""" });
        await agent.RegisterWebAsync("one", 1001);
        await using ServiceProvider services = CreateServices(agent, static options => options.Datacenter = "all").BuildServiceProvider();
        await Until.True(async () => await ResolveAsync(services, "http://web") == "127.0.0.1:1001");

        await agent.PutAsync("agent/check/fail/one");

        await Until.True(async () => await ResolveAsync(services, "http://web") == Fallback);
    }

    /// <summary>The fastest of several rounds excludes the delays of a loaded machine, but not those of polling.</summary>
    [Fact]
    public async Task Failing_instance_is_dropped_within_milliseconds()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await agent.RegisterWebAsync("one", 1001);
        await using ServiceProvider services = CreateServices(agent).BuildServiceProvider();
        var delays = new List<double>();
        for (int i = 0; i < 20; i++)
        {
            await Until.True(async () => await ResolveAsync(services, "http://web") != Fallback);
            ServiceEndpointSource source = await services.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync("http://web", default);
            var dropped = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
            source.ChangeToken.RegisterChangeCallback(_ => dropped.SetResult(Stopwatch.GetTimestamp()), null);
            long start = Stopwatch.GetTimestamp();
            await agent.PutAsync("agent/check/fail/one");
            delays.Add(Stopwatch.GetElapsedTime(start, await dropped.Task.WaitAsync(Until.Deadline)).TotalMilliseconds);
            await Until.True(async () => await ResolveAsync(services, "http://web") == Fallback);
            await agent.PutAsync("agent/check/pass/one");
        }

        output.WriteLine($"milliseconds: {string.Join(' ', delays.Order())}");
        Assert.InRange(delays.Min(), 0, 100);
    }

    [Fact]
    public async Task Last_result_outlasts_an_outage_and_an_idle_client()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { Persistent = true });
        await agent.RegisterWebAsync("one", 1001);
        var time = new FakeTimeProvider();
        var log = new LogRecorder();
        await using ServiceProvider services = CreateServices(agent).AddSingleton<TimeProvider>(time)
            .AddLogging(logging => logging.AddProvider(log)).BuildServiceProvider();
        Assert.Equal("127.0.0.1:1001", await ResolveAsync(services, "http://web"));

        await agent.StopAsync();
        await log.WaitForAsync("Cannot follow the service \"web\"");
        ExpireProviders(time);
        Assert.Equal("127.0.0.1:1001", await ResolveAsync(services, "http://web"));
        await agent.RestartAsync();
        await agent.PutAsync("agent/service/deregister/one");
        await agent.RegisterWebAsync("two", 1002);

        await time.AdvanceUntil(TimeSpan.FromMilliseconds(100), () => log.Count("Following the service") > 0);
        await Until.True(async () => await ResolveAsync(services, "http://web") == "127.0.0.1:1002");
    }

    [Fact]
    public async Task Address_and_options_select_the_instances()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await agent.RegisterWebAsync("plain", 1001);
        await agent.RegisterWebAsync("tagged", 1002, "::1", ["grpc"]);
        await agent.RegisterWebAsync("portless", 0);
        await agent.PutAsync("agent/check/warn/plain");
        await using ServiceProvider all = CreateServices(agent).BuildServiceProvider();
        await using ServiceProvider passing = CreateServices(agent, static options => options.OnlyPassing = true).BuildServiceProvider();
        await using ServiceProvider filtered = CreateServices(
            agent, static options => (options.Filter, options.Datacenter) = ("Service.ID == \"plain\"", "dc1")).BuildServiceProvider();

        await Until.True(async () => await ResolveAsync(passing, "http://web") == "[::1]:1002");
        Assert.Equal("127.0.0.1:1001", await ResolveAsync(filtered, "http://web"));
        foreach (string address in new[] { "web", "http://web", "https://web", "https+http://web" })
            Assert.Equal("127.0.0.1:1001 [::1]:1002", await ResolveAsync(all, address));
        Assert.Equal("[::1]:1002", await ResolveAsync(all, "http://_grpc.web"));
        Assert.Equal("127.0.0.9:9", await ResolveAsync(all, "http://configured"));
        foreach (string host in new[] { "web:8080", "example.test:80", "localhost:80", "127.0.0.2:80", "[::2]:80" })
            Assert.Equal(host, await ResolveAsync(all, $"http://{host}"));
    }

    [Fact]
    public async Task Error_without_a_result_names_its_cause()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { EnableAcls = true });
        await using ServiceProvider services = CreateServices(agent).AddConsulAgent(static options => options.Token = "unknown").BuildServiceProvider();

        var error = await Assert.ThrowsAsync<ConsulAgentException>(() => ResolveAsync(services, "http://web"));

        Assert.Matches("^Cannot read the service \"web\".*403: ACL not found", error.Message);
    }

    [Fact]
    public async Task Names_fall_back_to_DNS_until_a_missing_agent_appears()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { Persistent = true });
        await agent.RegisterWebAsync("one", 1001);
        await agent.StopAsync();
        var log = new LogRecorder();
        await using ServiceProvider services = CreateServices(agent).AddConsulAgent(static options => options.Timeout = TimeSpan.FromDays(1))
            .AddLogging(logging => logging.AddProvider(log)).BuildServiceProvider();

        Assert.Equal(Fallback, await ResolveAsync(services, "http://web").WaitAsync(Until.Deadline));
        Assert.Equal(1, log.Count("Warning: The name web falls back to DNS until the agent responds"));
        await agent.RestartAsync();

        await Until.True(async () => await ResolveAsync(services, "http://web") == "127.0.0.1:1001");
    }

    [Fact]
    public async Task Many_services_share_few_connections_and_still_follow_changes()
    {
        await using TestAgent agent = await TestAgents.StartAsync(new() { Config = "limits { http_max_conns_per_client = 50 }" });
        var log = new LogRecorder();
        await using ServiceProvider one = Create(), two = Create();
        await Task.WhenAll(from services in new[] { one, two } from i in Enumerable.Range(0, 99) select ResolveAsync(services, $"http://s{i}"));
        Assert.Equal(Fallback, await ResolveAsync(one, "http://web"));

        await agent.RegisterWebAsync("one", 1001);

        await Until.True(async () => await ResolveAsync(one, "http://web") == "127.0.0.1:1001");
        Assert.Equal(0, log.Count("Cannot follow"));

        ServiceProvider Create() => CreateServices(agent).AddLogging(logging => logging.AddProvider(log)).BuildServiceProvider();
    }

    [Fact]
    public async Task Poll_avoids_a_cache_that_hangs()
    {
        await using ScriptedAgent agent = await ScriptedAgent.StartAsync();
        var time = new FakeTimeProvider();
        using var client = new AgentClient(() => new() { Address = agent.Address }, time);
        using var log = new LogRecorder();
        using var watch = new ServiceWatch(client, "web", new(), new ConnectionBudget(streamsMax: 0), log);
        watch.Start();
        Assert.Equal("GET /v1/health/service/web?&cached", (await agent.AcceptAsync()).Target);

        time.Advance(ListQuery.CacheTimeout);
        ScriptedAgent.Exchange retry = await agent.AcceptAsync();
        await retry.RespondAsync(200, """[{"Node":{"Node":"n","Address":"192.0.2.1"},"Service":{"ID":"one","Port":80}}]""", ("X-Consul-Index", "1"));

        Assert.Equal("192.0.2.1", Assert.Single((await watch.GetResultAsync(default)).Instances).Host);
        Task<ScriptedAgent.Exchange> next = agent.AcceptAsync();
        await time.AdvanceUntil(TimeSpan.FromMilliseconds(50), () => next.IsCompleted);
        Assert.All([retry, await next], static poll => Assert.Equal("GET /v1/health/service/web?", poll.Target));
    }

    [Fact]
    public async Task Unused_service_frees_its_slot()
    {
        await using TestAgent agent = await TestAgents.StartAsync();
        await using ServiceProvider services = CreateServices(agent, static options => options.MaxServices = 2).BuildServiceProvider();
        var cache = services.GetRequiredService<ServiceWatchCache>();
        (string a, string b, string c) = ("a", "b", "c");
        ServiceWatch first = cache.Acquire(a)!, second = cache.Acquire(b)!;
        Assert.Equal([true, true, false], "x.test y.test z.test".Split(' ').Select(host => cache.Acquire(host) is not null));

        Assert.Contains("MaxServices", Assert.Throws<InvalidOperationException>(() => cache.Acquire(c)).Message, StringComparison.Ordinal);
        cache.Release(b);
        cache.Release(a);
        cache.Acquire(c);

        Assert.True(second.Current.HasChanged);
        Assert.Same(first, cache.Acquire(a));
    }

    /// <summary>A composite token that finds a change runs its callbacks or waits for them, which deadlocks the resolver.</summary>
    [Fact]
    public void Change_is_signaled_only_by_the_thread_that_publishes_it()
    {
        var result = new ServiceWatch.Result([]);
        var composite = new CompositeChangeToken([result]);
        using IDisposable registration = composite.RegisterChangeCallback(static _ => { }, null);
        bool? changedFirst = null;
        using IDisposable first = result.RegisterChangeCallback(_ => changedFirst = composite.HasChanged, null);

        result.Invalidate();
        Assert.Equal((false, true), (changedFirst, composite.HasChanged));
    }

    /// <summary>Service discovery checks every 10 seconds for providers that were not used since the last check.</summary>
    private static void ExpireProviders(FakeTimeProvider time)
    {
        for (int i = 0; i < 3; i++) time.Advance(TimeSpan.FromSeconds(10));
    }

    /// <summary>Checks that requests reach the instances <c>one</c> and <c>two</c>, and only <c>two</c> after the other has failed.</summary>
    private static async Task ExpectFailoverAsync(TestAgent agent, Func<Task<string>> request)
    {
        Assert.Equal(["one", "two"], await SampleAsync());
        await agent.PutAsync("agent/check/fail/one");
        await Until.True(async () => await SampleAsync() is ["two"]);
        Assert.Equal(["two"], await SampleAsync());

        async Task<string[]> SampleAsync() => [.. new[] { await request(), await request() }.Distinct().Order(StringComparer.Ordinal)];
    }

    private static async Task<WebApplication> StartWebAsync(TestAgent agent, string id, string address = "")
    {
        WebApplication web = await WebApps.CreateBuilder().StartAsync(app =>
            app.Run(context => context.Response.WriteAsync(context.Request.Path == "/host" ? context.Request.Host.Value! : id)));
        await agent.RegisterWebAsync(id, web.GetPort(), address);
        return web;
    }

    private static async Task<WebApplication> StartGrpcAsync(TestAgent agent, string id)
    {
        WebApplicationBuilder builder = WebApps.CreateBuilder(protocols: HttpProtocols.Http2);
        builder.Services.AddSingleton(new NamedHealthService(id)).AddGrpc();
        WebApplication web = await builder.StartAsync(static app => app.MapGrpcService<NamedHealthService>());
        await agent.RegisterWebAsync(id, web.GetPort());
        return web;
    }

    private sealed class NamedHealthService(string id) : Health.HealthBase
    {
        public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context)
        {
            context.ResponseTrailers.Add("instance", id);
            return Task.FromResult(new HealthCheckResponse());
        }
    }
}
