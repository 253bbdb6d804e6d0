namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>Checks that every recorded body of the core services decodes and re-encodes to the same bytes.</summary>
public sealed class WireVectorTests
{
    private static readonly string[] CoreServices = ["Status", "Catalog", "Health", "KVS", "Session", "Txn", "Internal", "Operator", "Coordinate", "PreparedQuery", "ConfigEntry", "Intention", "DiscoveryChain"];

    public static TheoryData<string, int> Calls()
    {
        var rows = new TheoryData<string, int>();
        for (int i = 0; i < RecordedCall.All.Count; i++)
        {
            if (WireMethod.All.ContainsKey(RecordedCall.All[i].Method)) rows.Add(RecordedCall.All[i].ToString(), i);
        }

        return rows;
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public void Recorded_bodies_round_trip(string name, int number)
    {
        RecordedCall call = RecordedCall.All[number];
        Assert.Equal(name, call.ToString());
        WireMethod method = WireMethod.All[call.Method];
        if (call.File == "err-bad-body.hex")
        {
            Assert.Null(method.Request(call.Request));
            return;
        }

        AssertSame(WithoutEmptyValue(call.Request), method.Request(call.Request));
        if (call.Error.Length == 0) AssertSame(call.Response, method.Response(call.Response));
    }

    [Fact]
    public void Every_recorded_method_of_the_core_services_has_its_codecs() => Assert.Equal(
        ["Status.Nothing"],
        RecordedCall.All.Select(static call => call.Method)
            .Where(static name => CoreServices.Contains(name.Split('.')[0]) && !WireMethod.All.ContainsKey(name))
            .Distinct());

    [Fact]
    public void Captures_cover_nearly_every_method() => Assert.Equal(
        [
            "ACL.Apply", "ACL.Get", "ACL.GetPolicy", "ACL.List", "ACL.PolicyBatchRead", "ACL.PolicyRead", "ACL.RoleBatchRead",
            "ACL.RoleDelete", "ACL.TokenBatchRead", "ACL.TokenClone",
            "Catalog.Deregister", "Catalog.GatewayServices", "FederationState.Apply", "FederationState.Get", "FederationState.List",
            "FederationState.ListMeshGateways", "Health.Changes", "Health.ServiceChecks", "Intention.Get", "Internal.GatewayIntentions",
            "Internal.GatewayServiceDump", "Internal.IntentionUpstreams", "Internal.KeyPage", "Internal.NodeDump",
            "Internal.NodeSummaries", "Internal.ServiceBriefs", "Internal.ServiceSummaries",
            "Internal.ServiceTopology", "KVS.Changes", "KVS.ListChanges", "Operator.AutopilotSetConfiguration",
            "Operator.RaftGoOn", "Operator.RaftRaiseLevel", "Operator.RaftRecover",
            "Operator.RaftRemovePeerByAddress", "Operator.RaftRemovePeerByID", "Operator.RaftTransferLeader", "Operator.ServerReport",
            "Operator.Servers", "PreparedQuery.ExecuteRemote",
        ],
        WireMethod.All.Keys.Except(RecordedCall.All.Select(static call => call.Method)).Order(StringComparer.Ordinal));

    /// <summary>An empty KV value decodes as nil, as it does in Consul.</summary>
    private static byte[] WithoutEmptyValue(byte[] request)
    {
        byte[] changed = (byte[])request.Clone();
        int at = changed.AsSpan().IndexOf((ReadOnlySpan<byte>)[.. "Value"u8, 0xa0]);
        if (at >= 0) changed[at + "Value".Length] = 0xc0;
        return changed;
    }

    private static void AssertSame(byte[] recorded, byte[]? written)
    {
        Assert.NotNull(written);
        if (written.AsSpan().SequenceEqual(recorded)) return;
        Assert.Equal(OrderedMaps.Create(recorded), OrderedMaps.Create(written));
        Assert.Equal(recorded.Length, written.Length);
    }
}
