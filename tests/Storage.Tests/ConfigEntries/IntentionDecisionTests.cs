using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using CsCheck;

namespace Consul.Fast.Storage.Tests.ConfigEntries;

public sealed class IntentionDecisionTests
{
    private const string Any = ConfigEntryKinds.Wildcard;

    private static readonly Gen<string> s_service = OneOf("a", "b", "c");
    private static readonly Gen<string> s_side = OneOf("a", "b", "c", Any);
    private static readonly Gen<Dictionary<(string, string), string>> s_rules = Gen
        .Select(s_side, s_side, OneOf(SourceIntention.Allow, SourceIntention.Deny)).Array[0, 12]
        .Select(static rules => rules.DistinctBy(static rule => (rule.Item1, rule.Item2))
            .ToDictionary(static rule => (rule.Item1, rule.Item2), static rule => rule.Item3));

    /// <summary>The destination takes precedence over the source, and an exact name over a wildcard.</summary>
    [Fact]
    public void Most_specific_intention_wins() => Gen.Select(s_rules, s_service, s_service).Holds(
        static (rules, source, destination) =>
        {
            Intention? found = IntentionDecision.Find(Made(rules), source, destination);
            (string, string)? closest = null;
            foreach (string to in new[] { destination, Any })
            {
                foreach (string from in new[] { source, Any }) closest ??= rules.ContainsKey((from, to)) ? (from, to) : null;
            }

            Assert.Equal(closest, found is null ? null : (found.SourceName, found.DestinationName));
            foreach (bool byDefault in new[] { false, true })
            {
                var decision = IntentionDecision.From(found, byDefault);
                Assert.Equal(closest is null ? byDefault : rules[closest.Value] == SourceIntention.Allow, decision.Allowed);
                Assert.Equal(closest is { Item1: not Any, Item2: not Any }, decision.HasExact);
            }
        },
        rounds: 2000);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void L7_permissions_allow_or_deny_as_the_caller_specifies(bool isAllowed)
    {
        var found = new Intention { SourceName = "a", DestinationName = "b", Permissions = [new IntentionPermission(SourceIntention.Allow, null)] };
        var decision = IntentionDecision.From(found, defaultAllow: !isAllowed, permissionsAllow: isAllowed);
        Assert.Equal((isAllowed, true), (decision.Allowed, decision.HasPermissions));
    }

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(i => texts[i]);

    private static IReadOnlyList<Intention> Made(Dictionary<(string Source, string Destination), string> rules) =>
        IntentionList.Sorted(IntentionList.GetEntries(rules.Select(static rule => new Intention
        {
            Id = Guid.NewGuid().ToString(),
            SourceName = rule.Key.Source,
            DestinationName = rule.Key.Destination,
            SourceType = SourceIntention.Consul,
            Action = rule.Value,
        })).SelectMany(IntentionList.Flatten));
}
