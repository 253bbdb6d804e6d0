using System.Globalization;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>The file that holds the process ID while the agent runs.</summary>
internal sealed class PidFile : IDisposable
{
    private readonly string _path;
    private readonly ILogger _logger;

    /// <param name="path">Empty for no file.</param>
    /// <exception cref="ConfigException">The file cannot be written.</exception>
    public PidFile(string path, ILogger logger)
    {
        _path = path;
        _logger = logger;
        if (path.Length == 0) return;
        try
        {
            PlatformFiles.WriteAllText(path, Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            throw new ConfigException($"Could not open pid file: {GoErrors.File("open", path, e)}", e);
        }
    }

    public void Dispose()
    {
        if (_path.Length == 0) return;
        try
        {
            File.Delete(_path);
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            _logger.PidFileNotRemoved(_path, GoErrors.Reason(e, _path));
        }
    }
}
