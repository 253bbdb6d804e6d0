namespace Consul.Fast.Daemon.Config.Sources;

/// <summary>Input that loads, but probably does not do what the operator meant. Neither text repeats a value.</summary>
/// <param name="Source">The entry for <see cref="AgentConfig.IgnoredSources"/>, which <c>-strict</c> and <c>doctor</c> report.</param>
/// <param name="Advice">What happens instead, and the fix.</param>
internal sealed record NearMiss(string Source, string Advice)
{
    public string Warning => $"{Source} is ignored: {Advice}";
}
