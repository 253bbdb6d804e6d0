using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Server.Peering.Core;

/// <summary>The resources of one direction that are not replicated, each with the reason. Retains only the first few.</summary>
internal sealed class PeerProblems
{
    public const int CountMax = 16;

    private const int TextMax = 512;

    private readonly OrderedDictionary<PeerResourceKey, string> _problems = [];

    /// <summary>An immutable list, which is the same object until the problems change.</summary>
    public IReadOnlyList<string> All { get; private set; } = [];

    /// <summary>Makes text from a peer safe to retain, log and print.</summary>
    public static string Shorten(string text) => TerminalText.Escape(text.Length > TextMax ? text[..TextMax] + "..." : text);

    public bool Contains(PeerResourceKey key) => _problems.ContainsKey(key);

    public void Set(PeerResourceKey key, string problem)
    {
        problem = Shorten(problem);
        if (_problems.TryGetValue(key, out string? known) ? known == problem : _problems.Count == CountMax) return;
        _problems[key] = problem;
        All = [.. _problems.Values];
    }

    public void Clear(PeerResourceKey key)
    {
        if (_problems.Remove(key)) All = [.. _problems.Values];
    }

    public void Clear(Func<PeerResourceKey, bool> selects)
    {
        foreach (PeerResourceKey key in _problems.Keys.Where(selects).ToList()) Clear(key);
    }
}
