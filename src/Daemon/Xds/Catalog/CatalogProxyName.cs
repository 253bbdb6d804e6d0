namespace Consul.Fast.Daemon.Xds.Catalog;

/// <summary>Identifies a proxy in the catalog. Its text is the proxy ID in queries, which the generators treat as opaque.</summary>
internal readonly record struct CatalogProxyName(string Node, string ServiceId)
{
    /// <summary>Reverses <see cref="ToString"/>.</summary>
    public static CatalogProxyName Parse(string text)
    {
        int slash = text.IndexOf('/', StringComparison.Ordinal);
        return new CatalogProxyName(Uri.UnescapeDataString(text[..slash]), text[(slash + 1)..]);
    }

    public override string ToString() => $"{Uri.EscapeDataString(Node)}/{ServiceId}";
}
