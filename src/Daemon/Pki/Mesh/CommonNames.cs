using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Consul.Fast.Daemon.Pki.Mesh;

/// <summary>
/// Builds certificate common names. They are informational only: the identity is the <see cref="SpiffeId"/>. A common name is limited to 64
/// characters, so its parts are truncated.
/// </summary>
public static class CommonNames
{
    /// <summary>The part of the 64 characters left after <c>.svc.</c> or <c>.agnt.</c>, the trust domain and <c>.consul</c>.</summary>
    private const int NameLength = 43;
    private const int DomainLength = 8;
    private const int UniqueLength = 8;
    private const int ProviderLength = 32;

    /// <summary>
    /// Returns the common name of a leaf certificate. Returns null for a CA, whose name cannot be derived from its ID alone.
    /// </summary>
    public static string? Read(SpiffeId id) => id switch
    {
        SpiffeService service => $"{Cut(Plain(service.Service), NameLength - SpiffeService.DefaultNamespace.Length)}"
            + $".svc.{SpiffeService.DefaultNamespace}.{Domain(service.Host)}",
        SpiffeAgent agent => $"{Cut(Plain(agent.Node), NameLength)}.agnt.{Domain(agent.Host)}",
        SpiffeMeshGateway gateway => $"mesh.gtwy.{Domain(gateway.Host)}",
        SpiffeServer server => $"peering.srvr.{Domain(server.Host)}",
        _ => null,
    };

    /// <summary>Returns the common name of a CA: a root in the primary datacenter, or an intermediate in a secondary.</summary>
    public static string ForCa(string provider, string unique, string clusterId, bool isPrimary) =>
        $"{(isPrimary ? "pri" : "sec")}-{Cut(Plain(unique), UniqueLength)}.{Cut(Plain(provider), ProviderLength)}.ca.{Domain(clusterId)}";

    /// <summary>Returns a random eight-character base 36 string that distinguishes the CAs of a cluster.</summary>
    public static string NewUnique()
    {
        Span<byte> random = stackalloc byte[sizeof(ulong)];
        RandomNumberGenerator.Fill(random);
        ulong left = BinaryPrimitives.ReadUInt64LittleEndian(random);
        Span<char> text = stackalloc char[UniqueLength];
        for (int i = 0; i < text.Length; i++)
        {
            text[i] = "0123456789abcdefghijklmnopqrstuvwxyz"[(int)(left % 36)];
            left /= 36;
        }

        return text.ToString();
    }

    private static string Domain(string trustDomain) => $"{Cut(trustDomain, DomainLength)}.consul";

    private static string Cut(string text, int length) => text.Length > length ? text[..length] : text;

    /// <summary>Lowercases the text and keeps only ASCII letters and digits.</summary>
    private static string Plain(string text) =>
        string.Concat(text.ToLowerInvariant().Where(static unit => char.IsAsciiLetterLower(unit) || char.IsAsciiDigit(unit)));
}
