using System.Text;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Dns;

/// <summary>Loads the same catalog into Consul.Fast and HashiCorp Consul and compares their DNS responses.</summary>
public sealed class DnsPeerTests
{
    private const string Config = """
        {"node_name":"same","alt_domain":"other.zone","dns_config":{"node_ttl":"7s","service_ttl":{"web":"3s","*":"1s"},"enable_truncate":true}}
        """;

    /// <summary>
    /// The queries whose responses differ on purpose, as do all reverse lookups; see <c>docs/reference/differences.md</c>.
    /// </summary>
    private static readonly string[] s_diverging =
    [
        "consul A", "node.consul A", "_web._tcp.consul A", "inner.node.consul A", "web.service.consul TXT", "0a010001.addr.consul AAAA",
        "0a010001.addr.consul SRV", "0A010001.addr.dc9.x.consul A", "20010db8000000000000000000000006.addr.dc1.consul A",
        "_web.consul SRV", "alpha.node.consul AAAA", "alpha.node.consul SRV", "alpha.node.consul MX", "alpha.node.consul CNAME",
        "six.node.consul A", "nobody.node.consul SRV",
    ];

    [PeerFact(ConsulAgent.Name)]
    public async Task Responses_match_Consul()
    {
        int port = Ports.Free();
        string file = Path.Combine(Leftovers.NewFolder("dns"), "dns.json");
        await File.WriteAllTextAsync(file, Config);
        using ConsulAgent theirs = await ConsulAgent.StartAsync("same", "-server", "-bootstrap", $"-dns-port={port}", $"-config-file={file}");
        using Agent ours = await Agent.StartAsync(new AgentOptions { NodeName = "same", Config = Config });
        await Until.True(theirs.Api.HasLeader, "their server leads");
        foreach (string registration in DnsSamples.Registrations)
        {
            Assert.Equal(200, (await ours.Api.Put("/v1/catalog/register", registration)).Status);
            Assert.Equal(200, (await theirs.Api.Put("/v1/catalog/register", registration)).Status);
        }

        foreach (Api agent in (Api[])[ours.Api, theirs.Api])
            await Until.True(async () => (await agent.Get("/v1/health/service/consul?passing")).Json.GetArrayLength() == 1, "the server is in the catalog");
        var expected = new StringBuilder();
        var actual = new StringBuilder();
        foreach ((string name, string types) in DnsSamples.Questions.Where(static query => !query.Name.EndsWith(".arpa", StringComparison.Ordinal)))
        {
            foreach (string type in types.Split(' ').Where(type => !s_diverging.Contains($"{name} {type}")))
            {
                foreach (int? payload in (int?[])[null, 4096])
                {
                    byte[] question = DnsMessage.Query(name, type, payload: payload);
                    expected.Append(Sorted(await DnsClient.QueryAsync(port, question)));
                    actual.Append(Sorted(await DnsClient.QueryAsync(ours.DnsPort, question)));
                }

                byte[] overTcp = DnsMessage.Query(name, type);
                expected.Append("tcp ").Append(Sorted((await DnsClient.QueryTogetherAsync(port, overTcp))[0]));
                actual.Append("tcp ").Append(Sorted((await DnsClient.QueryTogetherAsync(ours.DnsPort, overTcp))[0]));
            }
        }

        Assert.Equal(expected.ToString(), actual.ToString());
    }

    /// <summary>
    /// Normalizes a response. Both agents order the records of a section randomly and drop arbitrary records when truncating.
    /// </summary>
    private static string Sorted(DnsMessage response)
    {
        bool isCut = response.Flags.Contains("tc", StringComparison.Ordinal);
        string[][] records =
        [
            .. response.Records.Select(section => section.Select(record => isCut ? string.Join(' ', record.Split(' ')[..4]) : record)
                .Order(StringComparer.Ordinal).ToArray()),
        ];
        return (response with { Records = records }).Text + "\n";
    }
}
