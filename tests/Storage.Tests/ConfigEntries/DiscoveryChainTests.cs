using System.Text.Json.Nodes;
using Consul.Fast.Consensus;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tests.State;

namespace Consul.Fast.Storage.Tests.ConfigEntries;

/// <summary>Checks that discovery chains compiled from the recorded mesh match Consul's recorded responses.</summary>
public sealed class DiscoveryChainTests
{
    private const string TrustDomain = "fddcc9fa-2a7b-a69c-64d5-28dbec8dc0ca.consul";

    /// <summary>The index of the last entry written before the chains were queried.</summary>
    private const ulong QueryAfter = 147;

    [Theory]
    [InlineData("plain", "chain-default.json", "", 0)]
    [InlineData("shop", "chain-shop.json", "", 0)]
    [InlineData("shop", "chain-shop-tcp.json", "tcp", 1_000_000_000)]
    public void Recorded_entries_give_the_recorded_chain(string service, string file, string protocol, long timeout)
    {
        using var fixture = new StateFixture();
        if (service != "plain")
        {
            LogEntry[] log = [.. RecordedCluster.MeshLog.Where(static e => e.Type == EntryType.Command && e.Index <= QueryAfter)];
            fixture.Store.Apply(log, new object?[log.Length]);
        }

        var request = new DiscoveryChainQuery(service, "dc1", "dc1", TrustDomain)
        {
            OverrideProtocol = protocol,
            OverrideConnectTimeoutNs = timeout,
        };
        ServiceChain found = fixture.State.DiscoveryChain(request, null).Value;
        Assert.Null(found.Error);
        Assert.Same(found, fixture.State.DiscoveryChain(request with { }, null).Value);
        CompiledDiscoveryChain? chain = found.Chain;
        JsonNode recorded = JsonNode.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Vectors", file)))!;
        Assert.True(JsonNode.DeepEquals(recorded, RecordJson.Format(chain)), RecordJson.Format(chain)!.ToJsonString());
    }

    [Theory]
    [InlineData("", "http", 7, "89a4d3b7")]
    [InlineData("local", "", 0, "c225dc1c")]
    [InlineData("", "tcp", 1, "fe172f19")]
    [InlineData("", "", 0, "")]
    public void Customization_hash_of_overrides_matches_Consul(string gateway, string protocol, int seconds, string hash) =>
        Assert.Equal(hash, CustomizationHash.Compute(gateway, protocol, seconds * 1_000_000_000L));

    [Fact]
    public void Deeply_chained_splitters_do_not_overflow_the_stack()
    {
        const int Depth = 50_000;
        var entries = new ListedEntries();
        for (int i = 0; i < Depth; i++)
            entries.Add(new ServiceSplitterConfigEntry { Name = $"s{i}", Splits = [new ServiceSplit(100, $"s{i + 1}", "", "")] });
        entries.Add(new ProxyConfigEntry { Name = "global", Config = new([new("protocol", "http")]) });
        var compiler = new DiscoveryChainCompiler(
            new DiscoveryChainQuery("s0", "dc1", "dc1", ""), DiscoveryChainEntries.Collect(entries, "s0"));
        Assert.True(compiler.TryAssemble(), compiler.Error);
    }
}
