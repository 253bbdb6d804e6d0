using System.Collections.Concurrent;

namespace Consul.Fast.Chaos.Tests.Load;

/// <summary>Tracks write-once keys and whether each write was acknowledged or rejected. Thread safe.</summary>
internal sealed class Journal
{
    public const string Folder = "journal/";
    private readonly ConcurrentDictionary<string, string> _acknowledged = [];
    private readonly ConcurrentDictionary<string, string> _rejected = [];

    public int Acknowledged => _acknowledged.Count;

    public void Acknowledge(string key, string value) => _acknowledged[key] = value;

    public void Reject(string key, string value) => _rejected[key] = value;

    /// <summary>Returns the discrepancies between the recorded writes and a server's content.</summary>
    /// <param name="present">Values of all keys below <see cref="Folder"/>.</param>
    public IEnumerable<string> FindErrors(IReadOnlyDictionary<string, string> present)
    {
        foreach ((string key, string value) in _acknowledged)
        {
            if (!present.TryGetValue(key, out string? found)) yield return $"{key}: acknowledged and lost";
            else if (found != value) yield return $"{key}: acknowledged as '{value}', is '{found}'";
        }

        foreach (string key in _rejected.Keys.Where(present.ContainsKey)) yield return $"{key}: refused, yet written";
    }
}
