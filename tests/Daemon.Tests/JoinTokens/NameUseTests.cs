using Consul.Fast.Daemon.Server.Enrollment;

namespace Consul.Fast.Daemon.Tests.JoinTokens;

public sealed class NameUseTests
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    /// <param name="joinedAgo">The age of the name's host token in seconds; -1 for none.</param>
    /// <param name="certifiedAgo">The age of the certificate that the client has proven; -1 for none.</param>
    [Theory]
    [InlineData("", -1, -1, null)]
    [InlineData("", -1, 500, null)]
    [InlineData("server", -1, 0, "a server has")]
    [InlineData("identity member alive", -1, 0, "node identity")]
    [InlineData("member alive registered", 100, -1, "a running host")]
    [InlineData("member alive registered", 100, 101, "a running host")]
    [InlineData("member alive registered", 100, 100, null)]
    [InlineData("member alive registered", -1, 9_000_000, null)]
    [InlineData("", 59, -1, "within the last minute")]
    [InlineData("", 59, 60, "within the last minute")]
    [InlineData("member registered", 60, -1, null)]
    [InlineData("member", -1, -1, "without a host token")]
    [InlineData("member", -1, 500, null)]
    [InlineData("registered", -1, 500, "without a host token")]
    [InlineData("registered external", -1, -1, "an external node")]
    [InlineData("registered external", 100, -1, "an external node")]
    [InlineData("registered external", 100, 50, "an external node")]
    public void First_matching_rule_decides(string facts, int joinedAgo, int certifiedAgo, string? obstacle)
    {
        string[] words = facts.Split(' ');
        var use = new NameUse
        {
            IsServer = words.Contains("server"),
            HasOtherIdentity = words.Contains("identity"),
            IsMember = words.Contains("member"),
            IsAlive = words.Contains("alive"),
            IsRegistered = words.Contains("registered"),
            IsExternal = words.Contains("external"),
            JoinedAt = Ago(joinedAgo),
        };

        string? found = use.FindObstacle(Ago(certifiedAgo), s_now);

        if (obstacle is null) Assert.Null(found);
        else Assert.Contains(obstacle, found, StringComparison.Ordinal);

        static DateTimeOffset? Ago(int seconds) => seconds < 0 ? null : s_now.AddSeconds(-seconds);
    }
}
