using System.Net;
using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A server recognizes the version of a Consul agent by the address of its RPC connection.</summary>
public sealed class HeaderMatchTests
{
    private const string Intentions = """
        {"Kind":"service-intentions","Name":"db",
        "Sources":[{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"Header":[{"Name":"role","Contains":"guest"}]}}]}]}
        """;

    [Fact]
    public async Task Only_the_address_of_a_recent_agent_gets_the_match()
    {
        using var cluster = new Cluster();
        Agent server = await cluster.ServerAsync("s1", """ "connect":{"enabled":true} """);
        (await server.Api.Put("/v1/config", """{"Kind":"service-defaults","Name":"db","Protocol":"http"}""")).Expect(200);
        await Until.True(async () => (await server.Api.Put("/v1/config", Intentions)).Status == 200, "the intention");
        // Its gossip tags are those of Consul 1.21.
        Agent client = await cluster.ClientAsync("c1", """ "api_version":"1.21" """, "-bind=127.0.0.2");
        (await client.Api.Put($"/v1/agent/join/{server.LanAddress}")).Expect(200);
        await Cluster.Health(server, "c1", "passing");

        Assert.Contains("guest", await MatchAsync("127.0.0.2"), StringComparison.Ordinal);
        Assert.DoesNotContain("guest", await MatchAsync("127.0.0.3"), StringComparison.Ordinal);
        await Until.True(() => server.Output.Contains("need 1.20.1: source=web destination=db"), "the warning");

        async Task<string> MatchAsync(string source)
        {
            await using RpcPeer peer = await RpcPeer.ConnectAsync(IPAddress.Parse(source), server.ServerPort, 0);
            await peer.SendAsync(
            [
                0x82, .. Text("Seq"), 1, .. Text("ServiceMethod"), .. Text("Intention.Match"),
                0x81, .. Text("Match"), 0x83, .. Text("Type"), .. Text("destination"), .. Text("WithSamenessGroups"), 0xc2,
                .. Text("Entries"), 0x91, 0x82, .. Text("Namespace"), .. Text("default"), .. Text("Name"), .. Text("db"),
            ]);
            // In the reply, this field follows the permissions.
            string reply = "";
            while (!reply.EndsWith("Precedence", StringComparison.Ordinal)) reply += (char)(await peer.ReadAsync(1))[0];
            return reply;
        }
    }

    /// <summary>Encodes a short msgpack string.</summary>
    private static byte[] Text(string text) => [(byte)(0xa0 | text.Length), .. Encoding.ASCII.GetBytes(text)];
}
