using System.Security.Cryptography.X509Certificates;
using System.Text;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Host;

/// <summary>
/// The directory of systemd's <c>RuntimeDirectory=</c>, in which the agent leaves files for other programs on its host. A failed write is
/// logged.
/// </summary>
/// <param name="path">Empty to write nothing.</param>
internal sealed class RuntimeDirectory(string path, ILogger logger)
{
    public static RuntimeDirectory None { get; } = new("", NullLogger.Instance);

    /// <param name="variable">Reads an environment variable.</param>
    public static RuntimeDirectory Find(Func<string, string?> variable, ILogger logger) =>
        new(variable("RUNTIME_DIRECTORY")?.Split(Path.PathSeparator)[0] ?? "", logger);

    /// <summary>Writes the result of a SIGHUP, for which <c>systemctl reload</c> waits. The file is empty after a success.</summary>
    public Task ReportReloadAsync(string? error) =>
        ConfigFileQueue.Shared.RunAsync(() => Write("reload-error", error is null ? "" : error.TrimEnd() + "\n", isPublic: false));

    /// <summary>Publishes the agent's CAs to all users, who cannot read its directories. Runs on <see cref="ConfigFileQueue"/>.</summary>
    /// <param name="configuredFile">The agent's <c>ca_file</c>, which is never overwritten.</param>
    public void PublishCas(IEnumerable<X509Certificate2> cas, string configuredFile)
    {
        const string Name = "ca.pem";
        if (Path.Combine(path, Name) != configuredFile) Write(Name, CertificateChains.ToPem(cas), isPublic: true);
    }

    private void Write(string name, string text, bool isPublic)
    {
        if (path.Length == 0) return;
        string target = Path.Combine(path, name);
        try
        {
            using var file = AtomicFile.Prepare(target, Encoding.UTF8.GetBytes(text), durable: false);
            if (isPublic) file.MakePublic();
            file.Replace();
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            logger.RuntimeFileNotWritten(target, GoErrors.Reason(ex, target));
        }
    }
}
