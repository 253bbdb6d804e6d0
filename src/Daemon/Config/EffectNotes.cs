namespace Consul.Fast.Daemon.Config;

/// <summary>The messages that the agent and <c>validate</c> print for keys that are accepted but have no effect.</summary>
internal static class EffectNotes
{
    /// <summary>Returns one line per key with a specific explanation, and one line for all remaining keys.</summary>
    public static IEnumerable<string> Describe(LoadedConfig loaded)
    {
        IReadOnlyList<string> keys = loaded.NotYetEffective;
        if (keys.Contains("cloud")) yield return "cloud has no effect: this binary does not connect to HCP";
        if (keys.Contains("primary_gateways"))
            yield return "primary_gateways has no effect: WAN federation through mesh gateways is not supported; use retry_join_wan";
        string[] others = [.. keys.Where(static key => key is not ("cloud" or "primary_gateways"))];
        if (others.Length > 0) yield return $"these keys have no effect here: {string.Join(", ", others)}";
    }
}
