using System.Buffers;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>
/// Round-trip functions for a method's request and reply bodies. Each decodes the bytes and re-encodes the value, or returns null if
/// decoding fails.
/// </summary>
internal sealed record WireMethod(Func<byte[], byte[]?> Request, Func<byte[], byte[]?> Response)
{
    public static readonly IReadOnlyDictionary<string, WireMethod> All = new Dictionary<string, WireMethod>(
    [
        Create(StatusMethods.Ping),
        Create(StatusMethods.Leader),
        Create(StatusMethods.Peers),
        Create(StatusMethods.RaftStats),
        Create(AclTokenMethods.Bootstrap),
        Create(AclTokenMethods.Read),
        Create(AclTokenMethods.Set),
        Create(AclTokenMethods.Clone),
        Create(AclTokenMethods.Delete),
        Create(AclTokenMethods.List),
        Create(AclTokenMethods.BatchRead),
        Create(AclTokenMethods.Authorize),
        Create(AclPolicyMethods.Read),
        Create(AclPolicyMethods.Set),
        Create(AclPolicyMethods.Delete),
        Create(AclPolicyMethods.List),
        Create(AclPolicyMethods.BatchRead),
        Create(AclPolicyMethods.Resolve),
        Create(AclRoleMethods.Read),
        Create(AclRoleMethods.Set),
        Create(AclRoleMethods.Delete),
        Create(AclRoleMethods.List),
        Create(AclRoleMethods.BatchRead),
        Create(AclRoleMethods.Resolve),
        Create(LegacyAclMethods.Apply),
        Create(LegacyAclMethods.Get),
        Create(LegacyAclMethods.List),
        Create(LegacyAclMethods.GetPolicy),
        Create(CatalogMethods.Register),
        Create(CatalogMethods.Deregister),
        Create(CatalogMethods.ListDatacenters),
        Create(CatalogMethods.ListNodes),
        Create(CatalogMethods.ListServices),
        Create(CatalogMethods.ServiceList),
        Create(CatalogMethods.ServiceNodes),
        Create(CatalogMethods.NodeServices),
        Create(CatalogMethods.NodeServiceList),
        Create(HealthMethods.ChecksInState),
        Create(HealthMethods.NodeChecks),
        Create(HealthMethods.Changes),
        Create(HealthMethods.ServiceChecks),
        Create(HealthMethods.ServiceNodes),
        Create(KvsMethods.Apply),
        Create(KvsMethods.Changes),
        Create(KvsMethods.Get),
        Create(KvsMethods.List),
        Create(KvsMethods.ListChanges),
        Create(KvsMethods.ListKeys),
        Create(SessionMethods.Apply),
        Create(SessionMethods.Get),
        Create(SessionMethods.List),
        Create(SessionMethods.NodeSessions),
        Create(SessionMethods.Renew),
        Create(TxnMethods.Apply),
        Create(PreparedQueryMethods.Apply),
        Create(PreparedQueryMethods.Get),
        Create(PreparedQueryMethods.List),
        Create(PreparedQueryMethods.Explain),
        Create(PreparedQueryMethods.Execute),
        Create(PreparedQueryMethods.ExecuteRemote),
        Create(ConfigEntryMethods.Apply),
        Create(ConfigEntryMethods.Delete),
        Create(ConfigEntryMethods.Get),
        Create(ConfigEntryMethods.List),
        Create(ConfigEntryMethods.ListAll),
        Create(ConfigEntryMethods.ResolveServiceConfig),
        Create(IntentionMethods.Apply),
        Create(IntentionMethods.Get),
        Create(IntentionMethods.List),
        Create(IntentionMethods.Match),
        Create(IntentionMethods.Check),
        Create(FederationMethods.Apply),
        Create(FederationMethods.Get),
        Create(FederationMethods.List),
        Create(FederationMethods.ListMeshGateways),
        Create(MeshViewMethods.GatewayServices),
        Create(MeshViewMethods.GatewayServiceDump),
        Create(MeshViewMethods.GatewayIntentions),
        Create(MeshViewMethods.ServiceTopology),
        Create(MeshViewMethods.IntentionUpstreams),
        Create(DiscoveryChainMethods.Get),
        Create(TxnMethods.Read),
        Create(InternalMethods.NodeInfo),
        Create(InternalMethods.NodeDump),
        Create(InternalMethods.NodeSummaries),
        Create(InternalMethods.ServiceDump),
        Create(InternalMethods.ServiceSummaries),
        Create(InternalMethods.ServiceBriefs),
        Create(InternalMethods.KeyPage),
        Create(InternalMethods.EventFire),
        Create(InternalMethods.KeyringOperation),
        Create(CoordinateMethods.Update),
        Create(CoordinateMethods.ListDatacenters),
        Create(CoordinateMethods.ListNodes),
        Create(CoordinateMethods.Node),
        Create(AclReplicationMethods.Status),
        Create(OperatorMethods.RaftGetConfiguration),
        Create(OperatorMethods.RaftRemovePeerByAddress),
        Create(OperatorMethods.RaftRemovePeerById),
        Create(OperatorMethods.AutopilotGetConfiguration),
        Create(OperatorMethods.AutopilotSetConfiguration),
        Create(OperatorMethods.ServerHealth),
        Create(OperatorMethods.AutopilotState),
        Create(OperatorMethods.RaftTransferLeader),
        Create(OperatorMethods.RaftRaiseLevel),
        Create(OperatorMethods.ServerReport),
        Create(OperatorMethods.Servers),
        Create(OperatorMethods.RaftRecover),
        Create(OperatorMethods.RaftForceNewCluster),
    ]);

    private static KeyValuePair<string, WireMethod> Create<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) => new(
        method.Name, new WireMethod(Body(method.ReadRequest, method.WriteRequest), Body(method.ReadReply, method.WriteReply)));

    private static Func<byte[], byte[]?> Body<T>(RpcDecoder<T> read, RpcEncoder<T> write) => bytes =>
    {
        var reader = new MsgPackReader(bytes);
        T value = read(ref reader);
        if (reader.Failed) return null;
        var output = new ArrayBufferWriter<byte>();
        write(new MsgPackWriter(output), value);
        return output.WrittenSpan.ToArray();
    };
}
