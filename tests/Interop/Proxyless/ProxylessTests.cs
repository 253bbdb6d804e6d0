using Consul.Fast.Interop.Tests.Programs;

namespace Consul.Fast.Interop.Tests.Proxyless;

/// <summary>Real gRPC clients resolve <c>xds:///</c> targets through a client agent with TLS and ACLs.</summary>
public sealed class ProxylessTests(ProxylessCluster mesh) : IClassFixture<ProxylessCluster>
{
    /// <summary>If grpcio is missing, the tests that use only grpcio are skipped with the reason.</summary>
    public static TheoryData<string> Libraries =>
        Peers.SkipReason(GrpcClient.Python) is null ? [GrpcClient.Node, GrpcClient.Python] : [GrpcClient.Node];

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task Calls_reach_the_healthy_instances(string library)
    {
        GrpcClient client = await mesh.ConnectAsync(library);
        string service = $"health-{library}";
        await client.WaitForAsync(service, GrpcClient.Unavailable);

        await mesh.RegisterAsync(service, "a");
        await mesh.RegisterAsync(service, "b");
        await mesh.RegisterAsync(service, "c", "critical");
        await client.WaitForAsync(service, "a b");
        await client.WaitForAsync($"{service}.service.dc1.consul:443", "a b");
        await client.WaitForAsync($"b.{service}.service.consul", "b");

        await mesh.RegisterAsync(service, "a", "critical");
        await mesh.RegisterAsync(service, "c", "warning");
        await client.WaitForAsync(service, "b c");
    }

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task Calls_stop_while_the_last_instance_is_critical_and_the_failover_datacenter_is_unknown(string library)
    {
        GrpcClient client = await mesh.ConnectAsync(library);
        string service = $"last-{library}";
        await mesh.ConfigureAsync("service-resolver", service, """{"Failover": {"*": {"Datacenters": ["dc9"]}}}""");
        foreach (string backend in (string[])["a", "b"])
        {
            await mesh.RegisterAsync(service, backend);
            await client.WaitForAsync(service, backend);
            await mesh.RegisterAsync(service, backend, "critical");
            await client.WaitForAsync(service, GrpcClient.Unavailable);
        }
    }

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task Calls_follow_the_instance_weights(string library)
    {
        GrpcClient client = await mesh.ConnectAsync(library);
        string service = $"weights-{library}";
        await mesh.RegisterAsync(service, "a", weight: 9);
        await mesh.RegisterAsync(service, "b");
        await client.WaitForMostlyAsync(service, "a", "b");
    }

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task A_splitter_moves_calls_between_subsets_without_failures(string library)
    {
        GrpcClient client = await mesh.ConnectAsync(library);
        string service = $"split-{library}";
        await mesh.RegisterAsync(service, "a");
        await mesh.RegisterAsync(service, "b");
        await mesh.ConfigureAsync("service-resolver", service, """
            {"DefaultSubset": "old", "Subsets": {"old": {"Filter": "a in Service.Tags"}, "new": {"Filter": "b in Service.Tags"}}}
            """);
        await client.WaitForAsync(service, "a");

        await mesh.ConfigureAsync("service-splitter", service, """
            {"Splits": [{"Weight": 10, "ServiceSubset": "old"}, {"Weight": 90, "ServiceSubset": "new"}]}
            """);
        await client.WaitForMostlyAsync(service, "b", "a");

        Task<string[]> calls = client.CallAsync(service, 300);
        await mesh.ConfigureAsync("service-splitter", service, """
            {"Splits": [{"Weight": 0, "ServiceSubset": "old"}, {"Weight": 100, "ServiceSubset": "new"}]}
            """);
        Assert.All(await calls, static result => Assert.Matches("^[ab]$", result));
        await client.WaitForAsync(service, "b");
    }

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task A_router_matches_methods_and_headers_and_limits_the_duration(string library)
    {
        GrpcClient client = await mesh.ConnectAsync(library);
        string service = $"router-{library}";
        await mesh.RegisterAsync(service, "a");
        await mesh.RegisterAsync($"{service}-admin", "b");
        await mesh.RegisterAsync($"{service}-beta", "c");
        await mesh.ConfigureAsync("service-router", service, $$"""
            {"Routes": [
              {"Match": {"HTTP": {"Methods": ["GET"]} }, "Destination": {"Service": "{{service}}-admin"} },
              {"Match": {"HTTP": {"PathExact": "/test.Echo/Admin", "Methods": ["POST"]} },
               "Destination": {"Service": "{{service}}-admin", "RetryOnConnectFailure": true, "NumRetries": 2} },
              {"Match": {"HTTP": {"Header": [{"Name": "x-user", "Regex": "beta-.*"}]} }, "Destination": {"Service": "{{service}}-beta"} },
              {"Match": {"HTTP": {"PathRegex": ".*/Hang"} }, "Destination": {"RequestTimeout": "100ms"} }]}
            """);
        await client.WaitForAsync(service, "b", method: "Admin");
        await client.WaitForAsync(service, "c", user: "beta-1");
        await client.WaitForAsync(service, "a", user: "other");
        await client.WaitForAsync(service, "DEADLINE_EXCEEDED", method: "Hang");
    }

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task Calls_fail_over_and_return(string library)
    {
        GrpcClient client = await mesh.ConnectAsync(library);
        string service = $"failover-{library}";
        await mesh.RegisterAsync(service, "a");
        await mesh.RegisterAsync($"{service}-spare", "a");
        await mesh.RegisterAsync($"{service}-spare", "b");
        await mesh.ConfigureAsync("service-resolver", service, $$"""{"Failover": {"*": {"Service": "{{service}}-spare"} } }""");
        await client.WaitForAsync(service, "a");
        await mesh.RegisterAsync(service, "a", "critical");
        await client.WaitForAsync(service, "a b");
        await mesh.RegisterAsync(service, "c");
        await client.WaitForAsync(service, "c");
    }

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task Ring_hash_sends_each_user_to_one_instance(string library)
    {
        GrpcClient client = await mesh.ConnectAsync(library);
        string service = $"ring-{library}";
        await mesh.ConfigureAsync("service-resolver", service, """
            {"LoadBalancer": {"Policy": "ring_hash", "HashPolicies": [{"SourceIP": true}, {"Field": "header", "FieldValue": "x-user"}]}}
            """);
        await mesh.RegisterAsync(service, "a");
        await mesh.RegisterAsync(service, "b");
        await mesh.Cluster.WaitAsync(
            async () =>
            {
                var reached = new SortedSet<string>(StringComparer.Ordinal);
                for (int user = 0; user < 20; user++)
                {
                    reached.Add(string.Join('+', (await client.CallAsync(service, 4, user: $"user-{user}")).Distinct()));
                }

                return string.Join(' ', reached);
            },
            "a b",
            "the instances of each user");
    }

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task Denied_unknown_and_malformed_names_fail(string library)
    {
        GrpcClient client = await mesh.ConnectAsync(library);
        await mesh.RegisterAsync("secret", "a");
        await mesh.RegisterAsync("public", "a");
        await client.WaitForAsync("public", "a");
        foreach (string target in (string[])["secret", "secret.connect.consul", "public.service.dc9.consul", "public.node.consul"])
        {
            // A client that gets no response reports after 15 s that the resource does not exist.
            string result = Assert.Single(await client.CallAsync(target, 1));
            Assert.StartsWith(GrpcClient.Unavailable, result, StringComparison.Ordinal);
            Assert.DoesNotContain("does not exist", result, StringComparison.Ordinal);
        }
    }

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task A_client_without_a_token_reaches_nothing(string library)
    {
        await mesh.ConnectAsync(library);
        await mesh.RegisterAsync("public", "a");
        await mesh.StartClient(library, token: "").WaitForAsync("public", GrpcClient.Unavailable);
    }

    /// <summary>The Node.js library does not report this error; its calls wait until their deadline.</summary>
    [PeerFact(GrpcClient.Python)]
    public async Task An_unknown_token_is_reported_to_the_caller()
    {
        await mesh.ConnectAsync(GrpcClient.Python);
        GrpcClient client = mesh.StartClient(GrpcClient.Python, "22222222-2222-2222-2222-222222222222");
        await client.WaitForErrorAsync("public", "ACL not found");
    }

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task Mutual_TLS_accepts_only_the_identity_of_the_service(string library)
    {
        GrpcClient client = await mesh.ConnectAsync(library);
        await mesh.RegisterAsync("vault", "tls");
        await client.WaitForAsync("vault.connect.consul", "tls");

        // The same backend, with vault's certificate, poses as another service.
        await mesh.RegisterAsync("bank", "tls");
        await client.WaitForErrorAsync("bank.connect.consul", library == GrpcClient.Node ? "subject alternative name" : "SANs");
    }

    [PeerTheory(GrpcClient.Node)]
    [MemberData(nameof(Libraries))]
    public async Task Calls_continue_while_the_agent_restarts(string library)
    {
        GrpcClient client = await mesh.ConnectAsync(library);
        string service = $"restart-{library}";
        await mesh.RegisterAsync(service, "a");
        await client.WaitForAsync(service, "a");

        RunningProgram agent = mesh.Cluster.Client.Program;
        await agent.StopAsync();
        Assert.Equal(["a", "a"], await client.CallAsync(service, 2));
        await mesh.RegisterAsync(service, "b");
        agent.Restart();
        await mesh.Cluster.WaitAsync(
            async () =>
            {
                string[] results = await client.CallAsync(service, 10);
                Assert.All(results, static result => Assert.Matches("^[ab]$", result));
                return results.Contains("b");
            },
            "the instance that was registered during the restart");
    }

    /// <summary>The Node.js library cannot use TLS for its xDS connection.</summary>
    [PeerFact(GrpcClient.Python)]
    public async Task A_client_connects_to_the_TLS_port()
    {
        await mesh.ConnectAsync(GrpcClient.Python);
        await mesh.RegisterAsync("public", "a");
        await mesh.StartClient(GrpcClient.Python, await mesh.CreateTokenAsync("tls-caller"), useTls: true).WaitForAsync("public", "a");
    }
}
