using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Client.Core;

namespace Consul.Fast.Daemon.Tests.Client;

/// <summary>The table of what follows a failed attempt of a client agent's RPC.</summary>
public sealed class FailedAttemptTests
{
    private const RpcOutcome Rejected = RpcOutcome.Rejected, Broken = RpcOutcome.Broken, NotSent = RpcOutcome.NotSent;
    private const string Eof = RpcErrors.EndOfFile, DialError = RpcErrors.GettingClientPrefix + "connection refused";

    /// <param name="facts">The kind of RPC, which is otherwise a write without an ID, and the circumstances.</param>
    [Theory]
    [InlineData("read", Rejected, RpcErrors.PermissionDenied, "Fail", false)]
    [InlineData("id", Rejected, RpcErrors.TokenNotFound, "Fail", false)]
    [InlineData("", Rejected, "invalid session", "Fail", false)]
    [InlineData("read", Rejected, RpcErrors.ClientOverload, "Fail", false)]
    [InlineData("", Rejected, RpcErrors.RetryLater, "BackOff", false)]
    [InlineData("", Rejected, RpcErrors.RetryElsewhere, "BackOff", true)]
    [InlineData("read", Rejected, "rpc: can't find method Status.New", "Fail", true)]
    [InlineData("", Rejected, RpcErrors.NoLeader, "Retry", true)]
    [InlineData("again", Rejected, RpcErrors.NoLeader, "BackOff", true)]
    [InlineData("alone", Rejected, RpcErrors.NoLeader, "BackOff", true)]
    [InlineData("read urgent alone", Rejected, RpcErrors.NoLeader, "Retry", true)]
    [InlineData("read blocking", Rejected, RpcErrors.NoLeader, "BackOff", true)]
    [InlineData("", Broken, Eof, "Fail", true)]
    [InlineData("id", Broken, Eof, "Retry", true)]
    [InlineData("read", Broken, Eof, "Retry", true)]
    [InlineData("", Rejected, RaftErrors.LeadershipLost, "Fail", true)]
    [InlineData("id", Rejected, RaftErrors.LeadershipLost, "BackOff", true)]
    [InlineData("", Rejected, RaftErrors.NotLeader, "Fail", true)]
    [InlineData("read", Rejected, RaftErrors.NotLeader, "Retry", true)]
    [InlineData("read blocking", Rejected, RaftErrors.NotLeader, "BackOff", true)]
    [InlineData("", NotSent, DialError, "Retry", true)]
    [InlineData("tried-all", NotSent, DialError, "BackOff", true)]
    [InlineData("read urgent tried-all", NotSent, DialError, "Fail", true)]
    [InlineData("", NotSent, RpcErrors.PoolShutdown, "Fail", true)]
    [InlineData("read", Rejected, RpcErrors.NoPathToDatacenter, "Fail", true)]
    [InlineData("", Rejected, RpcErrors.DatacenterUnreachable, "Retry", true)]
    [InlineData("tried-all", Rejected, RpcErrors.DatacenterUnreachable, "Fail", true)]
    [InlineData("read again", Rejected, DialError, "Retry", true)]
    [InlineData("read tried-all", Rejected, DialError, "Fail", true)]
    [InlineData("id again tried-all", Rejected, DialError, "BackOff", true)]
    [InlineData("read blocking tried-all", Rejected, DialError, "Fail", true)]
    [InlineData("read blocking tried-all outlasted", Rejected, DialError, "BackOff", true)]
    public void Error_decides_the_next_step_and_the_blame(string facts, RpcOutcome outcome, string error, string step, bool isServerFailure)
    {
        FailedAttempt attempt = Create(facts, AttemptEnd.Response, outcome, error);
        Assert.Equal((step, isServerFailure), (attempt.Decide().ToString(), attempt.IsServerFailure));
    }

    [Theory]
    [InlineData("Moved", "Move", false)]
    [InlineData("TimedOut", "Fail", true)]
    [InlineData("CallerLeft", "Fail", false)]
    public void Cancellation_decides_whatever_the_error(string end, string step, bool isServerFailure)
    {
        FailedAttempt attempt = Create("read", Enum.Parse<AttemptEnd>(end), Broken, Eof);
        Assert.Equal((step, isServerFailure), (attempt.Decide().ToString(), attempt.IsServerFailure));
    }

    [Theory]
    [InlineData("", Broken, Eof, true, false)]
    [InlineData("planned", Broken, Eof, true, true)]
    [InlineData("", Rejected, RaftErrors.NotLeader, true, true)]
    [InlineData("", Rejected, RpcErrors.NoLeader, false, false)]
    [InlineData("outlasted", Rejected, RpcErrors.NoLeader, true, false)]
    public void Blocking_query_resumes_its_wait(string facts, RpcOutcome outcome, string error, bool resumes, bool isOrderly)
    {
        FailedAttempt attempt = Create($"read blocking {facts}", AttemptEnd.Response, outcome, error);
        Assert.Equal((resumes, isOrderly), (attempt.ResumesWait, attempt.IsOrderly));
    }

    [Fact]
    public void Undelivered_RPC_tries_each_server_once()
    {
        FailedAttempt attempt = Create("", AttemptEnd.Response, Rejected, RpcErrors.DatacenterUnreachable);
        AttemptHistory history = default;
        Assert.Equal([NextStep.Retry, NextStep.Retry, NextStep.Fail], [.. Enumerable.Range(0, 3).Select(_ => history.Decide(attempt, servers: 3))]);
    }

    private static FailedAttempt Create(string facts, AttemptEnd end, RpcOutcome outcome, string error)
    {
        HashSet<string> words = [.. facts.Split(' ')];
        return new FailedAttempt(end, outcome, RpcErrors.MakingCallPrefix + error)
        {
            IsRepeatable = words.Contains("read"),
            HasWriteId = words.Contains("id"),
            IsBlocking = words.Contains("blocking"),
            IsUrgent = words.Contains("urgent"),
            IsFirst = !words.Contains("again"),
            OutlastedHold = words.Contains("outlasted"),
            IsPlannedStop = words.Contains("planned"),
            HasTriedAllServers = words.Contains("tried-all"),
            HasOtherServer = !words.Contains("alone"),
        };
    }
}
