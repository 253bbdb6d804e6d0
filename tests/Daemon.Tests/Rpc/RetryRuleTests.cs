using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Tests.Rpc;

public sealed class RetryRuleTests
{
    public static TheoryData<string> Causes =>
    [
        RpcErrors.EndOfFile, "stream closed", "session shutdown", RpcErrors.NoLeader, RpcErrors.NoLeader + ": server s1 is waiting",
        RpcErrors.LeaderNotTracked, RpcErrors.NoPathToDatacenter, RpcErrors.DatacenterUnreachable, RpcErrors.ResubmitForRechunking,
        RpcErrors.RetryLater, RpcErrors.RetryElsewhere, RpcErrors.GettingClientPrefix + "failed to get conn: EOF",
        RpcErrors.UnknownMethodPrefix + "KVS.Changes", RaftErrors.NotLeader, RaftErrors.TransferInProgress, RaftErrors.LeadershipLost,
        RaftErrors.Shutdown,
    ];

    [Theory]
    [MemberData(nameof(Causes))]
    public void Cause_is_recognized_after_the_prefixes_of_servers(string cause) => Assert.All(
        [
            "", "rpc error making call: rpc error making call: ", "rpcinsecure error making call: ", "apply failed: ",
            "rpc error making call: raft apply failed: ", "Failed to apply binding rule upsert request: raft apply failed: ",
            "error computing next serial number: ",
        ],
        prefix => Assert.True(IsRetriedOrBlamesServer(prefix + cause), prefix + cause));

    [Theory]
    [MemberData(nameof(Causes))]
    public void Text_of_a_user_causes_no_retry(string text) => Assert.All(
        [
            $"Failed to parse ACL rules: At 3:2: object expected closing RBRACE got: {text}", $"invalid name \"{text}\"",
            $"Session TTL '{text}' invalid", $"raft apply failed: Unknown service: rpc error making call: {text}",
        ],
        static error => Assert.False(IsRetriedOrBlamesServer(error) || IsRetriedOrBlamesServer(RpcErrors.MakingCallPrefix + error), error));

    private static bool IsRetriedOrBlamesServer(string error) =>
        RetryRule.AllowsInDatacenter(RpcOutcome.Rejected, isRepeatable: true, error)
        || RetryRule.AllowsAcrossDatacenters(RpcOutcome.Rejected, isRepeatable: true, error)
        || RetryRule.AllowsWithId(RpcOutcome.Rejected, error) || RetryRule.IsServerFailure(RpcOutcome.Rejected, error);
}
