using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Tests.Envoy.Sidecar;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Features;

/// <summary>Adds a terminating gateway, and the central configuration of other services, to the sidecar's fixture.</summary>
public abstract class FeatureFixture : SidecarFixture
{
    private protected static NodeService Gateway { get; } =
        new() { Kind = ServiceKinds.TerminatingGateway, Id = "tgw", Service = "tgw", Address = "127.0.161.30", Port = 8443 };

    private protected ProxyResources Generate(NodeService registration)
    {
        Snapshot.Set(new LocalProxyQuery(registration.Id), registration);
        return Snapshot.Get(new ProxyQuery(registration.Id, Version))!;
    }

    private protected static JsonObject Decode(ProxyResources resources, ResourceType type, string part) => ProtoDecoder.Decode(
        type.Message, Assert.Single(resources[type].Items, resource => resource.Name.Contains(part, StringComparison.Ordinal)).Encoded);

    private protected T? FindEntry<T>(string kind, string name)
        where T : class => Snapshot.Get(new ConfigEntriesQuery(kind, name))!.Cast<T>().SingleOrDefault();

    /// <summary>Links stored services to the gateway, and allows <c>web</c> to connect to them.</summary>
    private protected void Link(params string[] services)
    {
        List<GatewayService> links = [];
        foreach (string name in services)
        {
            ServiceConfigEntry entry = FindEntry<ServiceConfigEntry>(ConfigEntryKinds.ServiceDefaults, name)!;
            Snapshot.Set(
                new CentralConfigQuery(name),
                new ServiceConfigResponse
                {
                    ProxyConfig = Map("protocol", entry.Protocol),
                    Destination = entry.Destination,
                    EnvoyExtensions = entry.EnvoyExtensions,
                });
            Snapshot.Set(new DestinationGatewaysQuery(name), [FakeSnapshot.Instance(Gateway.Address, Gateway.Port)]);
            links.Add(new() { Service = name, ServiceKind = entry.Destination is null ? "" : GatewayService.DestinationKind });
        }

        Snapshot.Set(new GatewayServicesQuery(Gateway.Service), links);
        Snapshot.Set(new AllowedDestinationsQuery("web"), [.. services.Select(static name => new Storage.Commands.ServiceName(name))]);
    }
}
