namespace Consul.Fast.Storage.Commands;

/// <summary>
/// A command that can change keys, directly or by ending a session. Key history needs such a command's <see cref="CommandOrigin"/>.
/// </summary>
public interface IKeyWrite
{
    /// <summary>The secret of the ACL token that the history attributes the changes to; empty for none.</summary>
    string Token { get; }
}
