using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests;

/// <summary>Tests mutual TLS between Consul.Fast and Consul agents, with certificates created by either binary.</summary>
public sealed class EncryptedClusterTests
{
    private const string Ca = "consul-agent-ca.pem";

    private readonly string _folder = Leftovers.NewFolder("encrypted");

    [PeerTheory(ConsulAgent.Name)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Agents_of_both_kinds_verify_each_other(bool serverIsOurs)
    {
        await MakeAsync(ours: serverIsOurs, "ca", "create");
        await MakeAsync(ours: !serverIsOurs, "cert", "create", "-server");
        await MakeAsync(ours: serverIsOurs, "cert", "create", "-client");
        await MakeAsync(ours: !serverIsOurs, "cert", "create", "-server", "-dc=dc2");
        string server = Config("dc1-server-consul-0"), client = Config("dc1-client-consul-0"), wrong = Config("dc2-server-consul-0");
        if (serverIsOurs)
        {
            using Agent ours = await Agent.StartAsync(new AgentOptions { NodeName = "server", Config = server });
            await PassAsync(ours.Api, ours.LanAddress, client, oursIsClient: false);
            return;
        }

        using ConsulAgent theirs = await ConsulAgent.StartAsync("server", "-server", "-bootstrap-expect=1", $"-config-file={GetFile(server)}");
        await PassAsync(theirs.Api, theirs.LanAddress, client, oursIsClient: true);
        // This server's certificate is for a different datacenter.
        using ConsulAgent impostor = await ConsulAgent.StartAsync(
            "impostor", "-server", "-bootstrap-expect=1", $"-config-file={GetFile(wrong)}");
        await Until.True(() => impostor.Api.HasLeader(), "the impostor leads itself");
        using Agent follower = Client(client, impostor.LanAddress);
        await Until.True(
            () => follower.Output.Contains("x509: certificate is valid for server.dc2.consul, localhost, not server.dc1.consul"), "the refusal");
    }

    private async Task PassAsync(Api server, string address, string config, bool oursIsClient)
    {
        await Until.True(server.HasLeader, "a leader");
        using Agent? ours = oursIsClient ? Client(config, address) : null;
        using ConsulAgent? theirs = oursIsClient
            ? null : await ConsulAgent.StartAsync("client", $"-retry-join={address}", "-retry-interval=1s", $"-config-file={GetFile(config)}");
        Api client = ours?.Api ?? theirs!.Api;
        await Until.True(async () => await WritesAsync(client), "a write through the client");
        Assert.Equal("1", (await server.Get("/v1/kv/through-client?raw")).Text);
    }

    private static async Task<bool> WritesAsync(Api client)
    {
        try
        {
            return (await client.Put("/v1/kv/through-client", "1")).Status == 200;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static Agent Client(string config, string join)
    {
        string data = Path.Combine(Leftovers.NewFolder("client"), "data");
        return Agent.Launch(new AgentOptions
        {
            NodeName = "client",
            Server = false,
            Config = config,
            Flags = ["-node=client", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={data}", $"-retry-join={join}", "-retry-interval=1s"],
        });
    }

    private string Config(string certificate) => new JsonObject
    {
        ["verify_incoming"] = true,
        ["verify_outgoing"] = true,
        ["verify_server_hostname"] = true,
        ["ca_file"] = Path.Combine(_folder, Ca),
        ["cert_file"] = Path.Combine(_folder, $"{certificate}.pem"),
        ["key_file"] = Path.Combine(_folder, $"{certificate}-key.pem"),
    }.ToJsonString();

    private string GetFile(string config)
    {
        string path = Path.Combine(_folder, $"{Guid.NewGuid():N}.json");
        File.WriteAllText(path, config);
        return path;
    }

    private async Task MakeAsync(bool ours, params string[] words)
    {
        if (!ours)
        {
            await ConsulAgent.RunAsync(_folder, ["tls", .. words]);
            return;
        }

        CommandResult made = await CommandResult.Create(["tls", .. words], folder: _folder);
        Assert.Equal((0, ""), (made.Exit, made.Error));
    }
}
