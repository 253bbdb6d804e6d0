using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests which services get the trust bundle of a peer through the discovery chain of an exported service.</summary>
public sealed class ConsumerBundleTests : IDisposable
{
    private readonly StateFixture _fixture = new();

    public void Dispose() => _fixture.Dispose();

    [Theory]
    [InlineData("http")]
    [InlineData("tcp")]
    public void Routed_service_gets_the_bundle_and_a_failover_target_does_not(string protocol)
    {
        string[] services = ["front", "routed", "standby", "other"];
        _fixture.AddPeers("east");
        Assert.Null(_fixture.Write(new TrustBundleWriteRequest(new() { PeerName = "east" })));
        foreach (string name in services) Write(new ServiceConfigEntry { Name = name, Protocol = protocol });
        Write(new ServiceResolverConfigEntry { Name = "front", Redirect = new("routed", "", "", "") });
        Write(new ServiceResolverConfigEntry
        {
            Name = "routed",
            Failover = SortedMap<ServiceResolverFailover>.Create([new("*", new("standby", "", "", null))]),
        });
        Write(new ExportedServicesConfigEntry { Name = "default", Services = [new() { Name = "front", Consumers = [new() { Peer = "east" }] }] });

        Assert.Equal(["front", "routed"], services.Where(name => _fixture.State.TrustBundlesOfConsumers(name, null).Value is [_]));
    }

    private void Write(IConfigEntry entry) => Assert.Equal(true, _fixture.Write(new ConfigEntryRequest { Op = ConfigEntryRequest.Upsert, Entry = entry }));
}
