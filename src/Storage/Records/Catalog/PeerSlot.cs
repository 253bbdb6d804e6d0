namespace Consul.Fast.Storage.Records;

/// <summary>
/// Holds a catalog row's peer name and one of its optional fields in a single reference, so that local rows need no memory for the name.
/// </summary>
internal readonly record struct PeerSlot<T>
    where T : class
{
    /// <summary>Null, the value, the peer name, or a <see cref="Pair"/> of both.</summary>
    private readonly object? _content;

    public PeerSlot(T? value, string peerName) =>
        _content = peerName.Length == 0 ? value : value is null ? peerName : new Pair(value, peerName);

    public T? Value => _content switch
    {
        null or string => null,
        Pair pair => pair.Value,
        _ => (T)_content,
    };

    public string PeerName => _content switch
    {
        string name => name,
        Pair pair => pair.PeerName,
        _ => "",
    };

    private sealed record Pair(T Value, string PeerName);
}
