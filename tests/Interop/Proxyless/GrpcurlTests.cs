using Consul.Fast.Interop.Tests.Programs;

namespace Consul.Fast.Interop.Tests.Proxyless;

/// <summary>grpc-go, as built into grpcurl, resolves <c>xds:///</c> targets. Each run of grpcurl makes one call.</summary>
public sealed class GrpcurlTests(ProxylessCluster mesh) : IClassFixture<ProxylessCluster>
{
    private const string Schema = """
        syntax = "proto3";
        package test;
        message Backend { string name = 1; }
        service Echo { rpc Name(Backend) returns (Backend); }
        """;

    [PeerFact(GrpcClient.Go)]
    public async Task Calls_follow_health_failover_and_routes()
    {
        RunningProgram client = await mesh.AddClientAsync(GrpcClient.Go);
        await mesh.RegisterAsync("web", "a");
        await mesh.RegisterAsync("spare", "b");
        await mesh.RegisterAsync("beta", "c");
        await mesh.ConfigureAsync("service-resolver", "web", """{"Failover": {"*": {"Service": "spare"}}}""");
        await mesh.ConfigureAsync("service-splitter", "web", """{"Splits": [{"Weight": 100}, {"Weight": 0, "Service": "beta"}]}""");
        await mesh.ConfigureAsync("service-router", "web", """
            {"Routes": [{"Match": {"HTTP": {"Header": [{"Name": "X-User", "Exact": "tester"}]}}, "Destination": {"Service": "beta"}}]}
            """);
        await WaitForAsync(client, "web", "c", "-plaintext", "-H=x-user: tester");
        await WaitForAsync(client, "web", "a", "-plaintext");
        await mesh.RegisterAsync("web", "a", "critical");
        await WaitForAsync(client, "web", "b", "-plaintext");
    }

    [PeerFact(GrpcClient.Go)]
    public async Task Calls_succeed_if_the_maximum_ring_size_is_below_the_default_minimum()
    {
        RunningProgram client = await mesh.AddClientAsync(GrpcClient.Go);
        await mesh.RegisterAsync("ring", "a");
        await mesh.ConfigureAsync("service-resolver", "ring", """
            {"LoadBalancer": {"Policy": "ring_hash", "RingHashConfig": {"MaximumRingSize": 512}}}
            """);

        // grpcurl waits for a connection before its call, but a ring connects only for a call. The default route provides the connection.
        await mesh.RegisterAsync("front", "b");
        await mesh.ConfigureAsync("service-router", "front", """
            {"Routes": [{"Match": {"HTTP": {"PathPrefix": "/test.Echo/"}}, "Destination": {"Service": "ring"}}]}
            """);
        await WaitForAsync(client, "front", "a", "-plaintext");
    }

    /// <summary>grpc-go validates the cluster's TLS settings, but grpcurl ignores them, so flags supply the certificate.</summary>
    [PeerFact(GrpcClient.Go)]
    public async Task A_cluster_with_mutual_TLS_is_accepted()
    {
        RunningProgram client = await mesh.AddClientAsync(GrpcClient.Go);
        await mesh.RegisterAsync("vault", "tls");
        string[] tls = ["-insecure", $"-cert={mesh.CertificateFolder}/caller.pem", $"-key={mesh.CertificateFolder}/caller-key.pem"];
        await WaitForAsync(client, "vault.connect.consul", "tls", tls);
    }

    /// <summary>Repeats a call until the given backend serves it.</summary>
    private Task WaitForAsync(RunningProgram client, string target, string backend, params string[] flags) => mesh.Cluster.WaitAsync(
        async () =>
        {
            client.WriteFile("echo.proto", Schema);
            client.Start([
                "env", $"GRPC_XDS_BOOTSTRAP={ProxylessCluster.BootstrapFile}", GrpcClient.Grpcurl, .. flags,
                "-connect-timeout=10", "-max-time=20", "-format=text", "-proto=echo.proto", $"xds:///{target}", "test.Echo/Name",
            ]);
            await client.WaitForExitAsync();
            return client.Log.Contains($"name: \"{backend}\"", StringComparison.Ordinal) ? backend : client.Log;
        },
        backend,
        $"a call to {target}");
}
