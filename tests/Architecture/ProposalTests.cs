using System.Text.RegularExpressions;

namespace Consul.Fast.Architecture.Tests;

/// <summary>Every command reaches Raft through <c>CommandProposer</c>, which checks its state level.</summary>
public sealed partial class ProposalTests
{
    /// <summary><c>UnchangedWrites</c> receives only commands that the proposer has checked.</summary>
    private static readonly string[] s_allowed = ["src/Daemon/Server/Writes/CommandProposer.cs", "src/Daemon/Server/Writes/UnchangedWrites.cs"];

    [Fact]
    public void Only_the_proposer_submits_commands_to_raft() => Assert.Equal(
        s_allowed,
        Repository.Sources.Where(static file => file.Project == "Daemon" && RawProposal().IsMatch(file.Text))
            .Select(static file => file.Path).Order(StringComparer.Ordinal));

    [GeneratedRegex(@"\b_?([Cc]onsensus|[Nn]ode|[Rr]aft|[Uu]nchanged)!?\.ProposeAsync\(")]
    private static partial Regex RawProposal();
}
