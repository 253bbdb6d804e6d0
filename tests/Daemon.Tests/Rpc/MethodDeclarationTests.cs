using System.Reflection;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Tests.Reference;

namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>Pins what each RPC method declares about its routing, rate limit, auditing and overload protection.</summary>
public sealed class MethodDeclarationTests
{
    private const string Expected = """
        ACL.Apply Leader rate:Write write audited
        ACL.AuthMethodDelete Leader rate:Write write audited
        ACL.AuthMethodList Read rate:Read
        ACL.AuthMethodRead Read rate:Read
        ACL.AuthMethodSet Leader rate:Write write audited
        ACL.Authorize Read rate:Read
        ACL.BindingRuleDelete Leader rate:Write write audited
        ACL.BindingRuleList Read rate:Read
        ACL.BindingRuleRead Read rate:Read
        ACL.BindingRuleSet Leader rate:Write write audited
        ACL.Bootstrap Leader rate:Read audited
        ACL.BootstrapTokens Leader rate:Read audited
        ACL.Get Read rate:Read
        ACL.GetPolicy Read rate:Read
        ACL.List Read rate:Read
        ACL.Login Leader rate:Write write audited
        ACL.Logout Leader rate:Write write audited
        ACL.PolicyBatchRead Read rate:Read
        ACL.PolicyDelete Leader rate:Write write audited
        ACL.PolicyList Read rate:Read
        ACL.PolicyRead Read rate:Read
        ACL.PolicyResolve Read rate:Read
        ACL.PolicySet Leader rate:Write write audited
        ACL.ReplicationStatus Leader rate:Read
        ACL.RoleBatchRead Read rate:Read
        ACL.RoleDelete Leader rate:Write write audited
        ACL.RoleList Read rate:Read
        ACL.RoleRead Read rate:Read
        ACL.RoleResolve Read rate:Read
        ACL.RoleSet Leader rate:Write write audited
        ACL.TokenBatchRead Read rate:Read
        ACL.TokenClone Leader rate:Write write audited
        ACL.TokenDelete Leader rate:Write write audited
        ACL.TokenList Read rate:Read
        ACL.TokenRead Read rate:Read
        ACL.TokenSet Leader rate:Write write audited
        AutoConfig.InitialConfiguration Anywhere rate:Exempt audited
        AutoEncrypt.Sign Anywhere rate:Exempt audited
        AutoRenew.History Anywhere rate:Exempt
        AutoRenew.Join Anywhere rate:Exempt audited
        AutoRenew.Renew Anywhere rate:Exempt audited
        Catalog.Deregister Leader rate:Write write audited queues
        Catalog.GatewayServices Read rate:Read queues
        Catalog.ListDatacenters Anywhere rate:Read
        Catalog.ListNodes Read rate:Read queues
        Catalog.ListServices Read rate:Read queues
        Catalog.NodeServiceList Read rate:Read queues
        Catalog.NodeServices Read rate:Read queues
        Catalog.Register Leader rate:Write write audited queues
        Catalog.ServiceList Read rate:Read queues
        Catalog.ServiceNodes Read rate:Read queues
        Catalog.VirtualIPForService Read rate:Read queues
        ConfigEntry.Apply Leader rate:Write write audited queues
        ConfigEntry.Delete Leader rate:Write write audited queues
        ConfigEntry.Get Read rate:Read queues
        ConfigEntry.List Read rate:Read queues
        ConfigEntry.ListAll Read rate:Read queues
        ConfigEntry.ResolveServiceConfig Read rate:Read queues
        ConnectCA.ConfigurationGet Read rate:Read queues
        ConnectCA.ConfigurationSet Leader rate:Write write audited queues
        ConnectCA.Roots Read rate:Read queues
        ConnectCA.Sign Leader rate:Write write audited queues
        ConnectCA.SignIntermediate Leader rate:Write write audited queues
        Coordinate.ListDatacenters Anywhere rate:Read
        Coordinate.ListNodes Read rate:Read queues
        Coordinate.Node Read rate:Read queues
        Coordinate.Update Leader rate:Write write queues
        DiscoveryChain.Get Read rate:Read queues
        FederationState.Apply Leader rate:Write write audited queues
        FederationState.Get Read rate:Read queues
        FederationState.List Read rate:Read queues
        FederationState.ListMeshGateways Read rate:Read queues
        Health.Changes Read rate:Read queues
        Health.ChecksInState Read rate:Read queues
        Health.NodeChecks Read rate:Read queues
        Health.ServiceChecks Read rate:Read queues
        Health.ServiceNodes Read rate:Read queues
        Intention.Apply Leader rate:Write write audited queues
        Intention.Check Read rate:Read queues
        Intention.Get Read rate:Read queues
        Intention.List Read rate:Read queues
        Intention.Match Read rate:Read queues
        Internal.AssignManualServiceVIPs Leader rate:Write write audited queues
        Internal.CatalogOverview Read rate:Read queues
        Internal.EventFire Read rate:Write audited
        Internal.ExportedPeeredServices Read rate:Read queues
        Internal.ExportedServicesForPeer Read rate:Read queues
        Internal.GatewayIntentions Read rate:Read queues
        Internal.GatewayServiceDump Read rate:Read queues
        Internal.IntentionUpstreams Read rate:Read queues
        Internal.IntentionUpstreamsDestination Read rate:Read queues
        Internal.KeyPage Read rate:Read queues
        Internal.KeyringOperation Anywhere rate:Read audited
        Internal.NodeDump Read rate:Read queues
        Internal.NodeInfo Read rate:Read queues
        Internal.NodeSummaries Read rate:Read queues
        Internal.PeeredUpstreams Read rate:Read queues
        Internal.PeeringDelete Leader rate:Write write audited queues
        Internal.PeeringEstablish Leader rate:Write write audited queues
        Internal.PeeringGenerateToken Leader rate:Write write audited queues
        Internal.PeeringHealth Leader rate:Read
        Internal.PeeringList Read rate:Read queues
        Internal.PeeringRead Read rate:Read queues
        Internal.PeeringResume Leader rate:Write write audited queues
        Internal.ResolvedExportedServices Read rate:Read queues
        Internal.ServiceBriefs Read rate:Read queues
        Internal.ServiceDump Read rate:Read queues
        Internal.ServiceGateways Read rate:Read queues
        Internal.ServiceSummaries Read rate:Read queues
        Internal.ServiceTopology Read rate:Read queues
        Internal.TrustBundleListByService Read rate:Read queues
        Internal.TrustBundleRead Read rate:Read queues
        KVS.Apply Leader rate:Write write audited queues
        KVS.Changes Read rate:Read queues
        KVS.Get Read rate:Read queues
        KVS.History Read rate:Read queues
        KVS.HistoryIndex Read rate:Read queues
        KVS.HistoryPurge Leader rate:Write write audited queues
        KVS.HistoryRuleApply Leader rate:Write write audited queues
        KVS.HistoryRuleList Read rate:Read queues
        KVS.Lineage Read rate:Read queues
        KVS.List Read rate:Read queues
        KVS.ListChanges Read rate:Read queues
        KVS.ListKeys Read rate:Read queues
        KVS.ReadAt Read rate:Read queues
        KVS.Refresh Leader rate:Write write audited queues
        KVS.ReplicationUpstream Leader rate:Read
        KVS.Rollback Leader rate:Write write audited queues
        Operator.AutopilotGetConfiguration Read rate:Exempt queues
        Operator.AutopilotSetConfiguration Leader rate:Exempt write audited queues
        Operator.AutopilotState Leader rate:Exempt
        Operator.KVReplication Leader rate:Exempt
        Operator.RaftGetConfiguration Read rate:Exempt queues
        Operator.RaftGoOn Anywhere rate:Exempt audited
        Operator.RaftRaiseLevel Leader rate:Exempt write audited queues
        Operator.RaftRecover Datacenter rate:Exempt audited
        Operator.RaftRemovePeerByAddress Leader rate:Exempt write audited queues
        Operator.RaftRemovePeerByID Leader rate:Exempt write audited queues
        Operator.RaftTransferLeader Leader rate:Exempt write audited queues
        Operator.ServerHealth Leader rate:Exempt
        Operator.ServerReport Anywhere rate:Exempt
        Operator.Servers Datacenter rate:Exempt
        Operator.Usage Read rate:Read queues
        PeerStream.ExchangeSecret Leader rate:Write write audited queues
        PeerStream.SignServer Leader rate:Write write audited queues
        PreparedQuery.Apply Leader rate:Write write audited queues
        PreparedQuery.Execute Read rate:Read queues
        PreparedQuery.ExecuteRemote Read rate:Read queues
        PreparedQuery.Explain Read rate:Read queues
        PreparedQuery.Get Read rate:Read queues
        PreparedQuery.List Read rate:Read queues
        Session.Apply Leader rate:Write write audited queues
        Session.Get Read rate:Read queues
        Session.List Read rate:Read queues
        Session.NodeSessions Read rate:Read queues
        Session.Renew Leader rate:Write
        Status.IsDatacenterSilent Anywhere rate:Exempt
        Status.Leader Datacenter rate:Exempt
        Status.Peers Datacenter rate:Exempt
        Status.Ping Anywhere rate:Exempt
        Status.RaftStats Anywhere rate:Exempt
        Status.ReadIndex Leader rate:Exempt
        Txn.Apply Leader rate:Write write audited queues
        Txn.Read Read rate:Read queues
        """;

    [Fact]
    public void Methods_declare_the_expected_traits()
    {
        MethodInfo describe = typeof(MethodDeclarationTests).GetMethod(nameof(Describe), BindingFlags.NonPublic | BindingFlags.Static)!;
        string[] declared =
        [
            .. from type in typeof(KvsMethods).Assembly.GetTypes()
               where type.Namespace == typeof(KvsMethods).Namespace
               from field in type.GetFields(BindingFlags.Public | BindingFlags.Static)
               where field.FieldType.IsAssignableTo(typeof(ServiceMethod))
               select (string)describe.MakeGenericMethod(field.FieldType.GenericTypeArguments).Invoke(null, [field.GetValue(null)])!,
        ];
        string[] expected = Expected.Split('\n');
        ReferencePage.AssertNone(
            declared.Except(expected).Select(static row => "declared: " + row)
                .Concat(expected.Except(declared).Select(static row => "expected: " + row)),
            "Check the method's declaration, then update the table in this test.");
    }

    private static string Describe<TRequest, TReply>(ServiceMethod<TRequest, TReply> method) =>
        $"{method.Name} {method.Route} rate:{method.RateClass}" + (method.IsWrite ? " write" : "")
        + (method.Audit is null ? "" : " audited") + (method.MayQueue ? " queues" : "");
}
