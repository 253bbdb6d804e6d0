using Consul.Fast.Daemon.Acl;

namespace Consul.Fast.Daemon.Xds.Watches.Core;

/// <summary>On whose behalf a query is read. Equal readers share their values.</summary>
/// <param name="Token">The secret with which the sources are loaded.</param>
/// <param name="Permissions">
/// If set, the reader gets the values of <see cref="Server"/> wherever <see cref="SharedReads"/> allows it. Such a reader stands for one
/// version of the token's permissions, and its results must not be delivered under another.
/// </param>
internal sealed record MeshReader(string Token, ResolvedToken? Permissions = null)
{
    /// <summary>Reads the values that are the same for every token.</summary>
    public static MeshReader Public { get; } = new("");

    /// <summary>Reads the local server's state without a token. No resolved token has its version, so it equals no other reader.</summary>
    public static MeshReader Server { get; } =
        new("", new ResolvedToken { Authorizer = Authorizer.DenyAll, PermissionsVersion = "server" });

    public bool IsServer => ReferenceEquals(this, Server);

    public bool Equals(MeshReader? other) =>
        Token == other?.Token && Permissions?.PermissionsVersion == other.Permissions?.PermissionsVersion;

    public override int GetHashCode() => Token.GetHashCode(StringComparison.Ordinal);

    /// <summary>Omits the token, which must not reach a log.</summary>
    public override string ToString() => nameof(MeshReader);
}
