using System.Text.RegularExpressions;
using Consul.Fast.Net.GoCompat;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Filter;

public sealed class RegexEngineTests
{
    [Fact]
    public void Matches_and_groups_agree_with_a_backtracking_engine()
    {
        // Groups are never repeated, because engines differ in how they capture an empty iteration.
        string[] parts = ["a", "b", "ab", "abc", "c", "|", "|", "(", ")", "(?:", "a*", "b+?", "[ab]{1,2}", "c?", ".", "^", "$", @"\b", "[^a]", " "];
        Gen<string> texts = Gen.Int[0, 3].List[0, 8].Select(static positions => string.Concat(positions.Select(static i => "abc "[i])));
        Gen.Int[0, parts.Length - 1].Select(i => parts[i]).List[0, 12].Select(texts, static (chosen, text) => (chosen, text)).Holds(
            input =>
            {
                string pattern = string.Concat(input.chosen);
                if (!GoRegex.TryParse(pattern, out GoRegex? regex, out _)) return;
                Match expected = Regex.Match(input.text, pattern);
                Assert.Equal(expected.Success, regex!.IsMatch(input.text));
                Assert.Equal(
                    expected.Success ? expected.Groups.Values.Select(static group => group.Value) : null,
                    regex.Match(input.text)?.Select(group => input.text[group]));
            },
            rounds: 20_000);
    }

    [Theory]
    [InlineData("^({0})$")]
    [InlineData("(?i){0}")]
    public void Three_thousand_names_cost_few_steps(string format)
    {
        string[] names = [.. Enumerable.Range(0, 3000).Select(static i => $"host-{i:D4}-{new string('x', 53)}")];
        GoRegex regex = Parse(format.Replace("{0}", string.Join('|', names), StringComparison.Ordinal));
        var budget = new CountingBudget();

        Assert.All(names, name => Assert.True(regex.IsMatch(name)));
        Assert.False(regex.IsMatch(names[^1][..^1] + "y", budget));
        Assert.InRange(budget.Steps, 1, 1000);
    }

    [Fact]
    public void Steps_are_linear_in_pattern_and_text()
    {
        GoRegex regex = Parse(@"(\w+\s*){1,300}error");
        var budget = new CountingBudget();

        Assert.False(regex.IsMatch(new string('a', 1000), budget));
        Assert.InRange(budget.Steps, 100_000, 1001L * regex.Size);
    }

    [Theory]
    [InlineData("a{1000}", 201, "expression too large")]
    [InlineData("(){1000}", 101, "expression too large")]
    [InlineData(@"\p{Common}", 2000, "expression too large")]
    [InlineData("|", 200_001, "expression too large")]
    [InlineData("(", 201, "expression nests too deeply")]
    [InlineData("*(?i)", 50_000, "expression nests too deeply")]
    public void Oversized_pattern_names_the_limit(string part, int count, string expected)
    {
        Assert.False(GoRegex.TryCompile("a" + string.Concat(Enumerable.Repeat(part, count)), out _, out string error));
        Assert.StartsWith($"Failed to compile regular expression: error parsing regexp: {expected}: the limit is", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(@"\bt\b", "été", true)]
    [InlineData(@"^\pL$", "\U0001D400", true)]
    [InlineData("(?i)k", "\u212A", true)]
    [InlineData("(?i)[^k]", "K", false)]
    [InlineData("(?i:a)b|Ac", "ac", false)]
    public void Unicode_follows_Go(string pattern, string text, bool expected) => Assert.Equal(expected, Parse(pattern).IsMatch(text));

    [Fact]
    public void Empty_iteration_keeps_its_priority() => Assert.Equal(0..0, Parse("(|a)*").Match("aa")![0]);

    [Fact]
    public void Compiled_patterns_are_cached_up_to_a_bound()
    {
        // Another test may fill the cache between two calls, but not every time.
        Assert.Contains(Enumerable.Range(0, 10), static _ => ReferenceEquals(Parse("cached"), Parse("cached")));
        GoRegex first = Parse("cached");
        for (int i = 0; i < 6; i++) Parse(i + string.Concat(Enumerable.Repeat("a{1000}", 100)));
        Assert.NotSame(first, Parse("cached"));
    }

    private static GoRegex Parse(string pattern)
    {
        Assert.True(GoRegex.TryParse(pattern, out GoRegex? regex, out string error), error);
        return regex!;
    }

    private sealed class CountingBudget : IMatchBudget
    {
        public long Steps { get; private set; }

        public void Charge(int steps) => Steps += steps;
    }
}
