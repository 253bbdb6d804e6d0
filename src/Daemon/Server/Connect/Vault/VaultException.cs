namespace Consul.Fast.Daemon.Server.Connect.Vault;

/// <summary>Thrown when a request to Vault fails. The message is shown to the user, and contains no credentials.</summary>
/// <param name="status">The HTTP status of Vault's error response; 0 if there was none.</param>
internal sealed class VaultException(string message, int status = 0) : Exception(message)
{
    public int Status => status;

    public bool IsDenied => status == 403;

    public bool IsNotFound => status == 404;

    public bool IsRateLimited => status == 429;
}
