using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Consul.Fast.Net.Tests.Tls;

namespace Consul.Fast.Cluster.Tests.ExternalChecks;

/// <summary>What the agent that holds the lock runs and writes.</summary>
public sealed class ExternalCheckTests
{
    /// <summary>The default check's interval and timeout, and two seconds.</summary>
    internal static readonly TimeSpan Detection = TimeSpan.FromSeconds(8);

    [Fact]
    public Task Dns_follows_the_target_and_unchanged_results_write_nothing() => CheckedCluster.RunAsync(async setup =>
    {
        await setup.UntilStateAsync(await setup.StartRunnerAsync(), "active");
        await setup.RegisterAsync("db", status: "critical");
        await setup.UntilDnsAsync("db", isListed: true, Detection);

        setup.Target.Kill();
        await setup.UntilDnsAsync("db", isListed: false, Detection);
        Assert.EndsWith("connection refused", (await setup.ReadCheckAsync("db")).Output);
        // A registration resets the status, although the results are the same as before.
        await setup.RegisterAsync("db");
        await setup.Cluster.Delay(Detection);
        Assert.Equal("critical", (await setup.ReadCheckAsync("db")).Status);
        setup.Target.Revive();
        await setup.UntilDnsAsync("db", isListed: true, Detection);

        ulong[] before = await ReadIndexesAsync(setup);
        int runs = setup.Target.CountConnections();
        await setup.Cluster.Delay(TimeSpan.FromMinutes(1));
        Assert.InRange(setup.Target.CountConnections() - runs, 11, 12);
        Assert.Equal(before, await ReadIndexesAsync(setup));
    });

    [Fact]
    public Task Unchanged_registration_is_checked_before_its_next_interval() => CheckedCluster.RunAsync(async setup =>
    {
        var definition = new { TCP = setup.Target.EndPoint.ToString(), Interval = "1h" };
        await setup.UntilStateAsync(await setup.StartRunnerAsync(), "active");
        for (int i = 0; i < 2; i++)
        {
            await setup.RegisterAsync("db", "critical", definition);
            await setup.UntilDnsAsync("db", isListed: false, TimeSpan.FromSeconds(1));
            await setup.UntilDnsAsync("db", isListed: true, TimeSpan.FromSeconds(4));
        }
    });

    [Fact]
    public Task Removed_check_stops_and_stays_removed() => CheckedCluster.RunAsync(async setup =>
    {
        await setup.StartRunnerAsync();
        await setup.RegisterAsync("db");
        await setup.UntilOutputAsync("db", "Success");

        (await setup.Api.Put("/v1/catalog/deregister", """{"Node":"db","CheckID":"port"}""")).Expect(200);
        await setup.Cluster.Delay(TimeSpan.FromSeconds(2));
        int runs = setup.Target.CountConnections();
        await setup.Cluster.Delay(2 * Detection);

        Assert.Equal(runs, setup.Target.CountConnections());
        Assert.Empty((await setup.Api.Get("/v1/health/checks/db")).Json.EnumerateArray());
    });

    [Fact]
    public Task Nothing_runs_by_default_or_on_unselected_nodes() => CheckedCluster.RunAsync(async setup =>
    {
        await setup.RegisterAsync("db");
        await setup.RegisterAsync("db-unselected", meta: "other");
        await setup.Cluster.Delay(Detection);
        Assert.Equal(0, setup.Target.CountConnections());
        (await setup.Api.Get(CheckedCluster.LockKey)).Expect(404);

        await setup.StartRunnerAsync();
        await setup.UntilOutputAsync("db", "Success");
        await setup.Cluster.Delay(Detection);
        Assert.Equal("", (await setup.ReadCheckAsync("db-unselected")).Output);

        await setup.StartRunnerAsync("""group = "other" node_meta { other = "true" }""");
        await setup.UntilOutputAsync("db-unselected", "Success");
    });

    [Fact]
    public Task Rejected_definitions_keep_their_status_until_a_reload_allows_them() => CheckedCluster.RunAsync(async setup =>
    {
        using var outside = new CheckTarget();
        string marker = Path.Combine(setup.Cluster.Directory, "ran");
        ClusterAgent runner = await setup.StartRunnerAsync();
        await setup.RegisterAsync("db-outside", "warning", new { TCP = outside.EndPoint.ToString(), Interval = "1s" });
        await setup.RegisterAsync("db-script", "critical", new { ScriptArgs = new[] { "touch", marker }, Interval = "1s" });
        await setup.RegisterAsync("db-post", "passing", new { HTTP = $"http://{setup.Target.EndPoint}/", Method = "POST", Interval = "1s" });

        await setup.UntilOutputAsync("db-outside", $"Not run: {outside.EndPoint.Address} is outside allowed_networks");
        await setup.UntilOutputAsync("db-script", "Not run: only HTTP, TCP, gRPC and H2PING");
        await setup.UntilOutputAsync("db-post", "Not run: an HTTP check without an agent must use GET or HEAD");
        await setup.Cluster.Delay(Detection);
        Assert.Equal("warning", (await setup.ReadCheckAsync("db-outside")).Status);
        Assert.Equal("critical", (await setup.ReadCheckAsync("db-script")).Status);
        Assert.Equal("passing", (await setup.ReadCheckAsync("db-post")).Status);
        Assert.Equal((0, 0, false), (outside.CountConnections(), setup.Target.CountConnections(), File.Exists(marker)));

        runner.Flags.Add($$"""-hcl=external_checks { allowed_networks = ["{{outside.EndPoint.Address}}/32"] }""");
        (await runner.Api.Put("/v1/agent/reload")).Expect(200);
        await setup.UntilOutputAsync("db-outside", "Success");
    });

    [Fact]
    public Task Agent_certificate_is_not_presented() => CheckedCluster.RunAsync(async setup =>
    {
        using var ca = new TestCa("Target");
        await setup.StartRunnerAsync(flags: "-hcl=enable_agent_tls_for_checks = true");
        await setup.RegisterAsync("db", definition: new { HTTP = $"https://{setup.Target.EndPoint}/", TLSSkipVerify = true });

        await using var stream = new SslStream(new NetworkStream(await setup.Target.AcceptAsync(), ownsSocket: true));
        await stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(ca.Issue("target", ["target"]), null, offline: true),
            ClientCertificateRequired = true,
            CertificateChainPolicy = new X509ChainPolicy { DisableCertificateDownloads = true },
#pragma warning disable CA5359 // What is presented is tested, not whether it is trusted.
            RemoteCertificateValidationCallback = static (_, _, _, _) => true,
#pragma warning restore CA5359
        });

        Assert.Null(stream.RemoteCertificate);
    });

    [Fact]
    public Task Denied_write_is_reported_and_does_not_block_other_checks() => CheckedCluster.RunAsync(async setup =>
    {
        await setup.RegisterAsync("search");
        await setup.RegisterAsync("db");
        setup.Target.Kill();
        await setup.StartRunnerAsync();

        await setup.UntilOutputAsync("db", "refused");
        await setup.Cluster.UntilAsync(
            async () => (await setup.Api.Get(CheckedCluster.LockKey + "?raw")).Json.GetProperty("Problem").GetString()
                == "its token lacks service:write on \"search\"",
            "the problem in the lock's value");
        Assert.Equal("passing", (await setup.ReadCheckAsync("search")).Status);
    });

    [Fact]
    public Task Service_is_deregistered_only_if_enabled_and_after_a_full_period_under_one_holder() => CheckedCluster.RunAsync(async setup =>
    {
        setup.Target.Kill();
        await setup.RegisterAsync("db", status: "critical");
        ClusterAgent first = await setup.StartRunnerAsync();
        await setup.UntilOutputAsync("db", "refused");
        ClusterAgent second = await setup.StartRunnerAsync("deregister = true");
        await setup.Cluster.Delay(TimeSpan.FromSeconds(110));

        await first.StopAsync();
        await setup.UntilStateAsync(second, "active");
        await setup.Cluster.Delay(TimeSpan.FromSeconds(89));
        Assert.Equal("critical", (await setup.ReadCheckAsync("db")).Status);

        await setup.Cluster.UntilAsync(
            async () => (await setup.Api.Get("/v1/catalog/service/db")).Json.GetArrayLength() == 0, "the deregistration", 2 * Detection);
        Assert.Equal("db", (await setup.Api.Get("/v1/catalog/node/db")).Json.GetProperty("Node").GetProperty("Node").GetString());
    });

    private static async Task<ulong[]> ReadIndexesAsync(CheckedCluster setup) =>
    [
        (await setup.Api.Get("/v1/health/state/any")).Index, (await setup.Api.Get(CheckedCluster.LockKey)).Index,
        (await setup.Api.Get("/v1/session/list")).Index,
    ];
}
