using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

public sealed class AuditTests
{
    private const string Token = ClosedCluster.Manager;
    private const string Sink = """-hcl=audit { enabled = true sink "file" { type = "file" path = "audit.json" } }""";
    private const string Value = "hunter2-hunter2-hunter2", Anonymous = "00000000-0000-0000-0000-000000000002";

    [Fact]
    public async Task Writes_through_a_client_are_logged_on_both_agents_without_secrets_or_values()
    {
        using var cluster = new ClosedCluster();
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [cluster.ServerFlag, Sink] });
        string intro = cluster.Issuer.GetToken("c1");
        await File.WriteAllTextAsync(cluster.IntroFile("c1"), intro);
        using Agent client = ClosedCluster.Launch("c1", [.. cluster.ClientFlags("c1", server.ServerPort), Sink]);
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        string manager = (await client.Api.Get($"/v1/acl/token/self?{Token}")).Json.GetProperty("AccessorID").GetString()!;
        string[] secrets = [Token[6..], ClosedCluster.GossipKey, intro, Value, Base64(Value), .. await WriteAsync(client.Api)];

        string[] onClient = await StopAndReadAsync(client, secrets), onServer = await StopAndReadAsync(server, secrets);
        Assert.Contains($"http PUT /v1/kv/ {manager} success: set key app/a", onClient);
        Assert.Contains($"http PUT /v1/kv/ {Anonymous} denied: set key app/denied", onClient);
        Assert.Contains($"http PUT /v1/agent/service/register {manager} success: register service web", onClient);
        Assert.Contains($"http PUT /v1/agent/check/register {Anonymous} denied: register check disk", onClient);
        Assert.Contains($"rpc KVS.Apply {manager} success: set key app/a", onServer);
        Assert.Contains($"rpc KVS.Apply {manager} conflict: cas key app/a", onServer);
        Assert.Contains($"rpc KVS.Apply {Anonymous} denied: set key app/denied", onServer);
        Assert.Contains($"rpc Txn.Apply {manager} success: set key app/b, delete-tree key old/", onServer);
        Assert.Contains($"rpc Txn.Apply {Anonymous} denied: set key app/b, delete-tree key old/", onServer);
        Assert.Contains($"rpc Snapshot.Restore {manager} success: restore snapshot ", onServer);
        Assert.Contains("rpc AutoConfig.InitialConfiguration  success: enroll node c1", onServer);
    }

    [Fact]
    public async Task Blocked_endpoints_and_grpc_logins_are_logged()
    {
        int port = Ports.Free();
        using Agent agent = await Agent.StartAsync(new AgentOptions
        {
            Flags = [Sink, $"-grpc-port={port}", """-hcl=http_config { block_endpoints = ["/v1/kv"] }"""],
        });
        (await agent.Api.Delete("/v1/kv/a")).Expect(403);
        using var grpc = new GrpcClient(port);
        await grpc.CallAsync("acl.ACLService/Login", [.. GrpcClient.Field(1, "unknown"), .. GrpcClient.Field(2, Value)]);

        string[] events = await StopAndReadAsync(agent, [Value]);
        Assert.Contains("http DELETE /v1/kv/  denied: delete key a", events);
        Assert.Contains("grpc ACL.Login  error: login auth-method unknown", events);
    }

    /// <summary>Makes writes whose paths, queries, bodies, responses or errors hold secrets, and returns those secrets.</summary>
    private static async Task<string[]> WriteAsync(Api api)
    {
        string txn = $$"""
            [{"KV":{"Verb":"set","Key":"app/b","Value":"{{Base64(Value)}}"} },{"KV":{"Verb":"delete-tree","Key":"old/"} }]
            """;
        (await api.Put($"/v1/kv/app/a?{Token}", Value)).Expect(200);
        (await api.Put($"/v1/kv/app/a?cas=0&{Token}", Value)).Expect(200);
        (await api.Put("/v1/kv/app/denied", Value)).Expect(403);
        (await api.Put($"/v1/txn?{Token}", txn)).Expect(200);
        (await api.Put("/v1/txn", txn)).Expect(409);
        (await api.Put($"/v1/agent/service/register?{Token}", $$"""{"Name":"web","Meta":{"password":"{{Value}}"} }""")).Expect(200);
        (await api.Put("/v1/agent/check/register", $$"""{"Name":"disk","TTL":"1h","Notes":"{{Value}}"}""")).Expect(403);
        string secret = (await api.Put($"/v1/acl/token?{Token}", "{}")).Expect(200).Json.GetProperty("SecretID").GetString()!;
        string session = (await api.Put($"/v1/session/create?{Token}", """{"NodeChecks":[],"Node":"n1"}""")).Expect(200).Json.GetProperty("ID").GetString()!;
        (await api.Put($"/v1/kv/app/lock?acquire={session}&{Token}", Value)).Expect(200);
        (await api.Put($"/v1/session/destroy/{session}?{Token}")).Expect(200);

        // These requests have a secret where a name belongs.
        await api.Delete($"/v1/acl/token/{secret}?{Token}");
        await api.Put($"/v1/acl/token/{Value}/clone?{Token}", "{}");
        await api.Put($"/v1/agent/token/{secret}?{Token}", "{}");
        await api.Put($"/v1/kv/app/c?flags={Value}&token={Value}", Value);
        await api.Put($"/v1/operator/keyring?{Token}", $$"""{"Key":"{{ClosedCluster.GossipKey}}"}""");
        (await api.Put($"/v1/snapshot?{Token}", (await api.Get($"/v1/snapshot?{Token}")).Expect(200).Body)).Expect(200);
        return [secret, session];
    }

    /// <summary>Stops the agent, which flushes the log, and returns a summary of each event that has a client.</summary>
    private static async Task<string[]> StopAndReadAsync(Agent agent, string[] secrets)
    {
        agent.Send(Signal.Terminate);
        await agent.WaitForExit();
        string file = Assert.Single(Directory.GetFiles(agent.Folder, "audit-*.json"));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        string text = await File.ReadAllTextAsync(file);
        Assert.All(secrets, secret => Assert.DoesNotContain(secret, text, StringComparison.Ordinal));
        return
        [
            .. from line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
               let entry = JsonElement.Parse(line)
               where Join(entry, "client").StartsWith("127.0.0.1:", StringComparison.Ordinal)
               let objects = entry.GetProperty("objects").EnumerateArray().Select(static each => Join(each, "action", "type", "name"))
               select $"{Join(entry, "source", "operation", "accessor", "outcome")}: {string.Join(", ", objects)}",
        ];
    }

    private static string Join(JsonElement entry, params string[] fields) =>
        string.Join(' ', fields.Select(field => entry.TryGetProperty(field, out JsonElement value) ? value.GetString() : ""));

    private static string Base64(string text) => Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(text));
}
