namespace Consul.Fast.Consensus.Core;

/// <summary>The replies to one election or pre-vote, by voter ID, including the candidate's own vote.</summary>
internal sealed class Ballot
{
    private readonly Dictionary<string, (bool IsGranted, bool IsUnproven)> _replies = [];

    public int Grants => _replies.Values.Count(static reply => reply.IsGranted);

    public void Add(string voter, bool isGranted, bool isUnproven) => _replies[voter] = (isGranted, isUnproven);

    public void Remove(string voter) => _replies.Remove(voter);

    public void Clear() => _replies.Clear();

    public bool IsWon(ClusterConfiguration configuration) => ElectionRule.IsWon(
        ConfigurationRules.CountVoters(configuration), Grants, _replies.Values.Count(static reply => reply is (true, false)));

    /// <summary>
    /// Returns the voters that have not replied, if the candidate needs them only because some grants are unproven. Returns none after a
    /// denial, because that voter may win instead.
    /// </summary>
    public RaftServer[] ListAwaited(ClusterConfiguration configuration) =>
        Grants == _replies.Count && Grants > ConfigurationRules.CountVoters(configuration) / 2 && !IsWon(configuration)
            ? [.. configuration.Servers.Where(server => server.Suffrage == Suffrage.Voter && !_replies.ContainsKey(server.Id))]
            : [];
}
