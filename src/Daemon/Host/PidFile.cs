using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>
/// The file that holds the process ID while the agent runs. It is written before the start, so that scripts can signal an agent that is
/// still starting. If it names a process that runs this binary, it is replaced only after a successful start, because that process may be
/// the same agent, started twice by mistake. Any other process has merely received the ID of a crashed agent.
/// </summary>
internal sealed class PidFile : IDisposable
{
    private readonly string _path;
    private readonly ILogger _logger;
    private bool _isWritten;

    /// <param name="path">Empty for no file.</param>
    /// <exception cref="ConfigException">The file cannot be written.</exception>
    public PidFile(string path, ILogger logger)
    {
        _path = path;
        _logger = logger;
        if (ReadProcessId() is not { } id || !RunsThisBinary(id)) TakeOver();
    }

    /// <summary>Writes this process's ID, whichever process the file names.</summary>
    /// <exception cref="ConfigException">The file cannot be written.</exception>
    public void TakeOver()
    {
        if (_path.Length == 0 || (_isWritten && ReadProcessId() == Environment.ProcessId)) return;
        try
        {
            PlatformFiles.WriteAllText(_path, Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            _isWritten = true;
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            throw new ConfigException($"Could not open pid file: {GoErrors.File("open", _path, e)}", e);
        }
    }

    public void Dispose()
    {
        if (!_isWritten || ReadProcessId() != Environment.ProcessId) return;
        try
        {
            File.Delete(_path);
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            _logger.PidFileNotRemoved(_path, GoErrors.Reason(e, _path));
        }
    }

    /// <summary>Compares names, not files: an upgrade replaces the file, or installs one with another version suffix.</summary>
    private static bool RunsThisBinary(int id)
    {
        try
        {
            using Process process = Process.GetProcessById(id), own = Process.GetCurrentProcess();
            string name = process.ProcessName;
            return name == own.ProcessName || name == ProgramName.Consul || name.StartsWith(ProgramName.Default, StringComparison.Ordinal);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
        {
            // The process has exited, or is hidden from this user.
            return false;
        }
    }

    /// <summary>Returns null if the file is missing or unreadable, or has no process ID.</summary>
    private int? ReadProcessId()
    {
        try
        {
            if (!File.Exists(_path)) return null;
            // A pipe or a device has no length, and reading it could block.
            if ((File.ResolveLinkTarget(_path, returnFinalTarget: true) ?? new FileInfo(_path)) is FileInfo { Length: 0 }) return null;
            return int.TryParse(File.ReadAllText(_path), CultureInfo.InvariantCulture, out int id) && id > 0 ? id : null;
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            return null;
        }
    }
}
