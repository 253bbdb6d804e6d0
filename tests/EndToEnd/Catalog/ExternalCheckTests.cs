using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Services without an agent, from <c>services register -node</c> to DNS and <c>doctor</c>.</summary>
public sealed class ExternalCheckTests : IDisposable
{
    private const string Enabled = """
        {"external_checks":{"enabled":true,"allowed_networks":["127.0.0.1/32"]},
         "telemetry":{"prometheus_retention_time":"1m","disable_hostname":true}}
        """;

    private readonly TcpListener _target = new(IPAddress.Loopback, 0);

    public ExternalCheckTests() => _target.Start();

    public void Dispose() => _target.Dispose();

    [Fact]
    public async Task Service_from_a_file_is_checked_and_keeps_its_status_when_it_is_registered_again()
    {
        using Agent agent = await Agent.StartRegisteredAsync(new AgentOptions { Config = Enabled });
        string file = await WriteServiceAsync(agent, $"tcp = \"{_target.LocalEndpoint}\"");

        Assert.Equal(new CommandResult(0, "Registered service: postgres\n", ""), await agent.Run("services", "register", "-node=db", file));
        await Until.True(async () => await CountInDnsAsync(agent) == 1, "the service in DNS");
        ulong index = (await ReadCheckAsync(agent)).GetProperty("ModifyIndex").GetUInt64();
        Assert.Equal(0, (await agent.Run("services", "register", "-node=db", file)).Exit);
        Assert.Equal(index, (await ReadCheckAsync(agent)).GetProperty("ModifyIndex").GetUInt64());
        Assert.StartsWith("OK", (await agent.Run("doctor", "-only=services")).Out);
        await Until.True(
            async () => (await agent.Api.Get("/v1/agent/metrics?format=prometheus")).Text.Contains("consul_external_checks_running 1\n", StringComparison.Ordinal),
            "the gauge");

        _target.Stop();
        await Until.True(async () => await CountInDnsAsync(agent) == 0, "the service to leave DNS");
        Assert.Equal("Deregistered service: postgres\n", (await agent.Run("services", "deregister", "-node=db", file)).Out);
        Assert.Empty((await agent.Api.Get("/v1/health/node/db")).Json.EnumerateArray());
        Assert.Contains("has no service with the ID \"postgres\", or the token lacks", (await agent.Run("services", "deregister", "-node=db", file)).Error);
    }

    [Fact]
    public async Task Proxy_of_the_agent_is_not_used()
    {
        // Requests to loopback bypass a proxy anyway. Directly or through the proxy, this URL leads only to the listener.
        string url = $"http://0.0.0.0:{((IPEndPoint)_target.LocalEndpoint).Port}/";
        using Agent agent = await Agent.StartRegisteredAsync(
            new AgentOptions { Config = Enabled, Environment = new() { ["HTTP_PROXY"] = $"http://{_target.LocalEndpoint}", ["NO_PROXY"] = "none" } });

        Assert.Equal(0, (await agent.Run("services", "register", "-node=db", await WriteServiceAsync(agent, $"http = \"{url}\""))).Exit);

        await Until.True(async () => (await ReadCheckAsync(agent)).GetProperty("Output").GetString() != "", "an output");
        Assert.Contains("because 0.0.0.0 is outside allowed_networks", (await agent.Run("doctor", "-only=services")).Out);
        Assert.False(_target.Pending());
    }

    [Fact]
    public async Task Command_rejects_what_cannot_run_and_doctor_reports_that_nothing_runs_the_rest()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        string tcp = $"tcp = \"{_target.LocalEndpoint}\"";
        (string Node, string Check, string Error)[] cases =
        [
            (agent.Name, tcp, "has an agent"),
            ("", tcp, "-node must name a node"),
            ("db", "args = [\"true\"]", "only HTTP, TCP, gRPC and H2PING"),
            ("db", $"{tcp} failures_before_critical = 3", "cannot have thresholds"),
            ("db", $"h2ping = \"{_target.LocalEndpoint}\" h2ping_use_tls = false", "always uses TLS"),
        ];
        foreach ((string node, string check, string error) in cases)
            Assert.Contains(error, (await agent.Run("services", "register", $"-node={node}", await WriteServiceAsync(agent, check))).Error);
        string shared = Path.Combine(agent.Folder, "shared.hcl");
        await File.WriteAllLinesAsync(
            shared, "xy".Select(id => $$"""services { name = "{{id}}" address = "127.0.0.1" check { id = "same" {{tcp}} interval = "1s" } }"""));
        Assert.Contains("\"same\"", (await agent.Run("services", "register", "-node=db", shared)).Error);
        Assert.Contains("requires -node", (await agent.Run("services", "register", "-node-meta=zone=dmz", "-name=postgres")).Error);
        Assert.Contains("needs an address", (await agent.Run("services", "register", "-node=db", "-name=postgres")).Error);
        Assert.Empty((await agent.Api.Get("/v1/catalog/nodes?filter=Node==db")).Expect(200).Json.EnumerateArray());

        Assert.Equal(0, (await agent.Run("services", "register", "-node=db", "-node-meta=zone=dmz", await WriteServiceAsync(agent, tcp))).Exit);

        Assert.Equal("""{"external-node":"true","zone":"dmz"}""", (await agent.Api.Get("/v1/catalog/node/db")).Json.GetProperty("Node").GetProperty("Meta").GetRawText());
        Assert.Contains("no agent runs the check \"service:postgres\" on db", (await agent.Run("doctor", "-only=services")).Out);
    }

    [Fact]
    public async Task Edited_file_replaces_the_checks_and_moves_the_node()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        string file = await WriteServiceAsync(agent, "tcp = \"192.0.2.1:1\"");
        Assert.Equal(0, (await agent.Run("services", "register", "-node=db", file)).Exit);
        (await agent.Api.Put("/v1/catalog/register", """{"Node":"db","SkipNodeUpdate":true,"Check":{"Name":"manual","ServiceID":"postgres"}}""")).Expect(200);
        (await agent.Api.Put("/v1/catalog/register", """
            {"Node":"db","SkipNodeUpdate":true,"Checks":[
             {"Name":"service:postgres","ServiceID":"postgres","Status":"passing","Definition":{"TCP":"192.0.2.2:2"}},
             {"Name":"service:postgres:1","ServiceID":"postgres","Status":"passing","Definition":{"TCP":"192.0.2.1:1"}}]}
            """)).Expect(200);
        Guid id = (await ReadNodeAsync()).GetProperty("ID").GetGuid();

        await File.WriteAllTextAsync(file, """
            service { name = "postgres" address = "192.0.2.2" checks = [{ tcp = "192.0.2.2:1" interval = "1s" }, { tcp = "192.0.2.2:2" interval = "1s" }] }
            """);
        Assert.Equal(0, (await agent.Run("services", "register", "-node=db", file)).Exit);

        Assert.Equal(
            ["manual critical", "service:postgres:1 critical", "service:postgres:2 passing"],
            (await agent.Api.Get("/v1/health/node/db")).Json.EnumerateArray().Select(static check => $"{check.GetProperty("CheckID")} {check.GetProperty("Status")}"));
        Assert.Equal((id, "192.0.2.2"), ((await ReadNodeAsync()).GetProperty("ID").GetGuid(), (await ReadNodeAsync()).GetProperty("Address").GetString()));

        // Another service may depend on the node's address.
        Assert.Equal(0, (await agent.Run("services", "register", "-node=db", "-name=admin")).Exit);
        Assert.Equal(0, (await agent.Run("services", "register", "-node=db", "-name=postgres", "-address=192.0.2.3")).Exit);
        Assert.Equal("192.0.2.2", (await ReadNodeAsync()).GetProperty("Address").GetString());

        async Task<JsonElement> ReadNodeAsync() => (await agent.Api.Get("/v1/catalog/node/db")).Json.GetProperty("Node");
    }

    [Fact]
    public async Task Watch_accepts_a_datacenter_group_only_for_the_types_that_it_supports()
    {
        using Agent agent = await Agent.StartRegisteredAsync(new AgentOptions { Config = """{"datacenter_groups":{"all":["*"]}}""" });

        Assert.Contains("\"consul\"", (await agent.Run("watch", "-type=service", "-service=consul", "-datacenter=all")).Out);
        CommandResult rejected = await agent.Run("watch", "-type=nodes", "-datacenter=all");
        Assert.Equal(1, rejected.Exit);
        Assert.Contains("is a datacenter group", rejected.Error);
    }

    [Fact]
    public async Task New_metadata_keeps_the_locality_of_the_node()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        const string Locality = """{"Region":"eu","Zone":"a"}""";
        (await agent.Api.Put("/v1/catalog/register", $$"""{"Node":"db","Address":"192.0.2.1","Locality":{{Locality}}}""")).Expect(200);

        Assert.Equal(0, (await agent.Run("services", "register", "-node=db", "-node-meta=rack=4", "-name=postgres")).Exit);

        JsonElement node = (await agent.Api.Get("/v1/catalog/node/db")).Json.GetProperty("Node");
        Assert.Equal(("""{"rack":"4"}""", Locality), (node.GetProperty("Meta").GetRawText(), node.GetProperty("Locality").GetRawText()));
    }

    [Fact]
    public async Task Node_name_does_not_select_the_node_whose_ID_starts_with_it()
    {
        using Agent agent = await Agent.StartRegisteredAsync();
        (await agent.Api.Put("/v1/catalog/register", """
            {"ID":"db1f0000-0000-4000-8000-000000000000","Node":"other","Address":"192.0.2.1","Service":{"Service":"postgres","Port":5432}}
            """)).Expect(200);

        Assert.Contains("has no service with the ID", (await agent.Run("services", "deregister", "-node=db", "-id=postgres")).Error);
        Assert.Equal(0, (await agent.Run("services", "register", "-node=db", "-name=postgres", "-address=192.0.2.2", "-port=6000")).Exit);

        Assert.Equal(
            ["db:6000", "other:5432"],
            (await agent.Api.Get("/v1/catalog/service/postgres")).Json.EnumerateArray()
                .Select(static instance => $"{instance.GetProperty("Node")}:{instance.GetProperty("ServicePort")}"));
    }

    private static async Task<string> WriteServiceAsync(Agent agent, string check)
    {
        string file = Path.Combine(agent.Folder, "postgres.hcl");
        await File.WriteAllTextAsync(file, $$"""service { name = "postgres" address = "127.0.0.1" check { {{check}} interval = "1s" } }""");
        return file;
    }

    private static async Task<JsonElement> ReadCheckAsync(Agent agent) => (await agent.Api.Get("/v1/health/checks/postgres")).Json[0];

    private static async Task<int> CountInDnsAsync(Agent agent) =>
        (await DnsClient.QueryAsync(agent.DnsPort, "postgres.service.consul", "A")).Answers.Length;
}
