using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Config;

/// <summary>What the agent and <c>validate</c> say about keys that are accepted and do nothing.</summary>
internal static class EffectNotes
{
    /// <summary>A line for each that has a reason of its own, and one for all others.</summary>
    public static IEnumerable<string> Of(LoadedConfig loaded)
    {
        IReadOnlyList<string> keys = loaded.NotYetEffective;
        if (keys.Contains("peering")) yield return $"peering.enabled has no effect: {Unsupported.Peering}";
        if (keys.Contains("cloud")) yield return "cloud has no effect: this program does not connect to HCP";
        string[] others = [.. keys.Where(static key => key is not ("peering" or "cloud"))];
        if (others.Length > 0) yield return $"these keys have no effect here: {string.Join(", ", others)}";
    }
}
