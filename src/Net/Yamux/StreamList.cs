namespace Consul.Fast.Net.Yamux;

/// <summary>
/// An intrusive FIFO list of streams. A stream is in at most one list of each kind. Not thread safe; guarded by the session's lock.
/// </summary>
/// <param name="timed">True to use the streams' deadline links, false to use their send links.</param>
internal sealed class StreamList(bool timed)
{
    private YamuxStream? _last;

    public YamuxStream? First { get; private set; }

    /// <summary>Appends a stream, first removing it from any list of the same kind.</summary>
    public void Append(YamuxStream stream)
    {
        ref StreamLink link = ref Link(stream);
        link.List?.Remove(stream);
        link.List = this;
        link.Previous = _last;
        if (_last is null) First = stream;
        else Link(_last).Next = stream;
        _last = stream;
    }

    /// <summary>Removes a stream, which must be in this list.</summary>
    public void Remove(YamuxStream stream)
    {
        ref StreamLink link = ref Link(stream);
        Invariant.Check(link.List == this, $"yamux stream {stream.Id} removed from a list that it is not in");
        if (link.Previous is null) First = link.Next;
        else Link(link.Previous).Next = link.Next;
        if (link.Next is null) _last = link.Previous;
        else Link(link.Next).Previous = link.Previous;
        link = default;
    }

    private ref StreamLink Link(YamuxStream stream) => ref timed ? ref stream.TimedLink : ref stream.SendLink;
}

/// <summary>A stream's links in a <see cref="StreamList"/>.</summary>
internal struct StreamLink
{
    public StreamList? List;
    public YamuxStream? Next;
    public YamuxStream? Previous;
}
