using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Builds peerings and imports, and writes them to a <see cref="StateFixture"/>.</summary>
internal static class PeeringRows
{
    public static readonly GoTime Now = GoTime.From(new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc));

    /// <summary>The first letter of the name determines the ID.</summary>
    public static ClusterPeering Acceptor(string name) => new() { Id = $"{(int)name[0]:x8}-0000-0000-0000-000000000000", Name = name };

    public static CheckServiceNode Instance(string node, string service, string id, string status = CheckStatus.Passing) => new(
        new Node { Name = node, Address = "10.1.0.1", Datacenter = "remote" },
        new NodeService { Id = id, Service = service, Port = 80 },
        [StateFixture.Check(node, $"{id}:overall-check", status, id)]);

    public static void AddPeers(this StateFixture fixture, params string[] names) =>
        Assert.All(names, name => Assert.Null(fixture.Write(new PeeringWriteRequest(Acceptor(name)))));

    /// <returns>The transactions that were applied.</returns>
    public static TxnRequest[] Import(this StateFixture fixture, string peer, Action<ImportBatch> fill)
    {
        var batch = new ImportBatch(fixture.State, peer);
        fill(batch);
        TxnRequest[] requests = [.. batch.Requests];
        Assert.All(requests, request => Assert.Null(Assert.IsType<TxnResponse>(fixture.Write(request)).Errors));
        return requests;
    }

    public static TxnRequest[] Import(this StateFixture fixture, string peer, string service, params CheckServiceNode[] instances) =>
        fixture.Import(peer, batch => Assert.Null(batch.ReplaceService(service, instances)));

    public static string Describe(CheckServiceNode instance) =>
        $"{instance.Node.Name}/{instance.Service.Id} {instance.Service.Service}:{instance.Service.Port} "
        + string.Join(',', instance.Checks.Select(static check => check.Status));

    /// <summary>Describes a catalog's instances, and asserts that every row has the catalog's peer name.</summary>
    public static string[] DescribeInstances(this ClusterState catalog)
    {
        IReadOnlyList<CheckServiceNode> instances = catalog.ServiceDump(kind: null, watches: null).Value;
        Assert.All(
            instances.SelectMany(static row => row.Checks.Select(static check => check.PeerName).Append(row.Node.PeerName).Append(row.Service.PeerName)),
            peer => Assert.Equal(catalog.PeerName, peer));
        return [.. instances.Select(Describe)];
    }
}
