namespace Consul.Fast.Net.Http2;

/// <summary>
/// The HPACK index space: the static table (RFC 7541, appendix A), followed by the dynamic table with the newest entry first. An empty
/// dynamic table uses no memory. Not thread safe.
/// </summary>
internal sealed class HeaderTable
{
    /// <summary>The default dynamic table size. No other size is ever advertised.</summary>
    public const int SizeMax = 4096;

    /// <summary>HPACK's per-entry size overhead.</summary>
    public const int FieldCost = 32;

    private static readonly HeaderField[] s_known =
    [
        new(":authority", ""), new(":method", "GET"), new(":method", "POST"), new(":path", "/"), new(":path", "/index.html"),
        new(":scheme", "http"), new(":scheme", "https"), new(":status", "200"), new(":status", "204"), new(":status", "206"),
        new(":status", "304"), new(":status", "400"), new(":status", "404"), new(":status", "500"), new("accept-charset", ""),
        new("accept-encoding", "gzip, deflate"), new("accept-language", ""), new("accept-ranges", ""), new("accept", ""),
        new("access-control-allow-origin", ""), new("age", ""), new("allow", ""), new("authorization", ""), new("cache-control", ""),
        new("content-disposition", ""), new("content-encoding", ""), new("content-language", ""), new("content-length", ""),
        new("content-location", ""), new("content-range", ""), new("content-type", ""), new("cookie", ""), new("date", ""),
        new("etag", ""), new("expect", ""), new("expires", ""), new("from", ""), new("host", ""), new("if-match", ""),
        new("if-modified-since", ""), new("if-none-match", ""), new("if-range", ""), new("if-unmodified-since", ""),
        new("last-modified", ""), new("link", ""), new("location", ""), new("max-forwards", ""), new("proxy-authenticate", ""),
        new("proxy-authorization", ""), new("range", ""), new("referer", ""), new("refresh", ""), new("retry-after", ""),
        new("server", ""), new("set-cookie", ""), new("strict-transport-security", ""), new("transfer-encoding", ""),
        new("user-agent", ""), new("vary", ""), new("via", ""), new("www-authenticate", ""),
    ];

    private List<HeaderField>? _recent;
    private int _size;
    private int _limit = SizeMax;

    /// <summary>Size of the dynamic table, in HPACK's accounting.</summary>
    public int Size => _size;

    public static int GetSize(in HeaderField field) => field.Name.Length + field.Value.Length + FieldCost;

    /// <param name="number">The 1-based index.</param>
    public bool TryGet(int number, out HeaderField field)
    {
        int index = number - 1 - s_known.Length;
        field = default;
        if (number < 1 || index >= (_recent?.Count ?? 0)) return false;
        field = index < 0 ? s_known[number - 1] : _recent![^(index + 1)];
        return true;
    }

    /// <summary>Adds an entry to the dynamic table. An entry larger than the table's limit empties the table.</summary>
    public void Add(in HeaderField field)
    {
        int size = GetSize(field);
        DropUntil(_limit - size);
        if (size > _limit) return;
        (_recent ??= []).Add(field);
        _size += size;
    }

    /// <summary>Applies a dynamic table size update from the peer.</summary>
    /// <returns>False if the size exceeds the maximum.</returns>
    public bool TryLimit(int limit)
    {
        if (limit > SizeMax) return false;
        _limit = limit;
        DropUntil(limit);
        return true;
    }

    private void DropUntil(int size)
    {
        int dropped = 0;
        for (; _size > size && dropped < (_recent?.Count ?? 0); dropped++) _size -= GetSize(_recent![dropped]);
        if (dropped > 0) _recent!.RemoveRange(0, dropped);
    }
}
