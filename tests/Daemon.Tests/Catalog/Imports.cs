using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Catalog;

/// <summary>Writes peerings and imported rows, as a peering stream does.</summary>
internal static class Imports
{
    public static Task AddPeeringAsync(this TestServer server, string peer) =>
        server.CommitAsync(new PeeringWriteRequest(new ClusterPeering { Id = Guid.NewGuid().ToString(), Name = peer }));

    /// <summary>Registers an instance on the node <c>n1</c>, with the service's name as its ID.</summary>
    /// <param name="peer">Empty for a local instance.</param>
    public static Task ImportAsync(this TestServer server, string peer, string service, long port, string status = CheckStatus.Passing) =>
        server.CommitAsync(new RegisterRequest
        {
            PeerName = peer,
            Node = "n1",
            Datacenter = "dc1",
            Address = peer.Length == 0 ? "10.2.0.1" : "10.1.0.1",
            TaggedAddresses = SortedMap<string>.Create([KeyValuePair.Create("wan", "192.0.2.1")]),
            Service = new NodeService { Id = service, Service = service, Port = port, PeerName = peer },
            Check = new HealthCheck { Node = "n1", CheckId = service, ServiceId = service, Status = status, PeerName = peer },
        });

    public static async Task CommitAsync<T>(this TestServer server, T request)
        where T : class, ICommandRequest => Assert.Null(ProposalError.Describe(await server.Commands.ProposeAsync(request)));
}
