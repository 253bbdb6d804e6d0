namespace Consul.Fast.Daemon.Pki;

/// <summary>Thrown when a certificate cannot be created or parsed. The message is shown to the user.</summary>
internal sealed class CertificateException(string message) : Exception(message);
