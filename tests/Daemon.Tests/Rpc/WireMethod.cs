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
        Of(StatusMethods.Ping),
        Of(StatusMethods.Leader),
        Of(StatusMethods.Peers),
        Of(StatusMethods.RaftStats),
        Of(AclTokenMethods.Bootstrap),
        Of(AclTokenMethods.Read),
        Of(AclTokenMethods.Set),
        Of(AclTokenMethods.Clone),
        Of(AclTokenMethods.Delete),
        Of(AclTokenMethods.List),
        Of(AclTokenMethods.BatchRead),
        Of(AclTokenMethods.Authorize),
        Of(AclPolicyMethods.Read),
        Of(AclPolicyMethods.Set),
        Of(AclPolicyMethods.Delete),
        Of(AclPolicyMethods.List),
        Of(AclPolicyMethods.BatchRead),
        Of(AclPolicyMethods.Resolve),
        Of(AclRoleMethods.Read),
        Of(AclRoleMethods.Set),
        Of(AclRoleMethods.Delete),
        Of(AclRoleMethods.List),
        Of(AclRoleMethods.BatchRead),
        Of(AclRoleMethods.Resolve),
        Of(LegacyAclMethods.Apply),
        Of(LegacyAclMethods.Get),
        Of(LegacyAclMethods.List),
        Of(LegacyAclMethods.GetPolicy),
        Of(CatalogMethods.Register),
        Of(CatalogMethods.Deregister),
        Of(CatalogMethods.ListDatacenters),
        Of(CatalogMethods.ListNodes),
        Of(CatalogMethods.ListServices),
        Of(CatalogMethods.ServiceList),
        Of(CatalogMethods.ServiceNodes),
        Of(CatalogMethods.NodeServices),
        Of(CatalogMethods.NodeServiceList),
        Of(HealthMethods.ChecksInState),
        Of(HealthMethods.NodeChecks),
        Of(HealthMethods.Changes),
        Of(HealthMethods.ServiceChecks),
        Of(HealthMethods.ServiceNodes),
        Of(KvsMethods.Apply),
        Of(KvsMethods.Changes),
        Of(KvsMethods.Get),
        Of(KvsMethods.List),
        Of(KvsMethods.ListKeys),
        Of(SessionMethods.Apply),
        Of(SessionMethods.Get),
        Of(SessionMethods.List),
        Of(SessionMethods.NodeSessions),
        Of(SessionMethods.Renew),
        Of(TxnMethods.Apply),
        Of(PreparedQueryMethods.Apply),
        Of(PreparedQueryMethods.Get),
        Of(PreparedQueryMethods.List),
        Of(PreparedQueryMethods.Explain),
        Of(PreparedQueryMethods.Execute),
        Of(PreparedQueryMethods.ExecuteRemote),
        Of(ConfigEntryMethods.Apply),
        Of(ConfigEntryMethods.Delete),
        Of(ConfigEntryMethods.Get),
        Of(ConfigEntryMethods.List),
        Of(ConfigEntryMethods.ListAll),
        Of(ConfigEntryMethods.ResolveServiceConfig),
        Of(IntentionMethods.Apply),
        Of(IntentionMethods.Get),
        Of(IntentionMethods.List),
        Of(IntentionMethods.Match),
        Of(IntentionMethods.Check),
        Of(FederationMethods.Apply),
        Of(FederationMethods.Get),
        Of(FederationMethods.List),
        Of(FederationMethods.ListMeshGateways),
        Of(MeshViewMethods.GatewayServices),
        Of(MeshViewMethods.GatewayServiceDump),
        Of(MeshViewMethods.GatewayIntentions),
        Of(MeshViewMethods.ServiceTopology),
        Of(MeshViewMethods.IntentionUpstreams),
        Of(DiscoveryChainMethods.Get),
        Of(TxnMethods.Read),
        Of(InternalMethods.NodeInfo),
        Of(InternalMethods.NodeDump),
        Of(InternalMethods.ServiceDump),
        Of(InternalMethods.ServiceSummaries),
        Of(InternalMethods.ServiceBriefs),
        Of(InternalMethods.KeyPage),
        Of(InternalMethods.EventFire),
        Of(InternalMethods.KeyringOperation),
        Of(CoordinateMethods.Update),
        Of(CoordinateMethods.ListDatacenters),
        Of(CoordinateMethods.ListNodes),
        Of(CoordinateMethods.Node),
        Of(AclReplicationMethods.Status),
        Of(OperatorMethods.RaftGetConfiguration),
        Of(OperatorMethods.RaftRemovePeerByAddress),
        Of(OperatorMethods.RaftRemovePeerById),
        Of(OperatorMethods.AutopilotGetConfiguration),
        Of(OperatorMethods.AutopilotSetConfiguration),
        Of(OperatorMethods.ServerHealth),
        Of(OperatorMethods.AutopilotState),
        Of(OperatorMethods.RaftTransferLeader),
        Of(OperatorMethods.RaftRaiseLevel),
        Of(OperatorMethods.ServerReport),
        Of(OperatorMethods.Servers),
        Of(OperatorMethods.RaftRecover),
        Of(OperatorMethods.RaftGoOn),
    ]);

    private static KeyValuePair<string, WireMethod> Of<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) => new(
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
