using System.Globalization;
using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// The file in the leader's data directory that allows ACLs to be bootstrapped again. It must contain the index of the last bootstrap, so a
/// reset requires both the error from a rejected bootstrap and write access to the disk.
/// </summary>
/// <param name="directory">The data directory; empty if there is none, in which case a reset is impossible.</param>
internal sealed class BootstrapReset(string directory, ILogger logger)
{
    public const string FileName = "acl-bootstrap-reset";

    private readonly string? _path = directory.Length == 0 ? null : Path.Combine(directory, FileName);

    private readonly WorkQueue _files = new("acl-bootstrap");

    /// <summary>Returns the index in the file, or 0 if the file is missing or unreadable.</summary>
    public Task<ulong> ReadAsync() => _files.RunAsync(Read);

    public Task RemoveAsync() => _files.RunAsync(Remove);

    private ulong Read()
    {
        if (_path is null || !File.Exists(_path)) return 0;
        try
        {
            string text = File.ReadAllText(_path).TrimStart(' ');
            string digits = new([.. text.TakeWhile(char.IsAsciiDigit)]);
            if (ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index)) return index;
            AclLog.ResetUnreadable(logger, _path, "it does not begin with a number");
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            AclLog.ResetUnreadable(logger, _path, ex.Message);
        }

        return 0;
    }

    private void Remove()
    {
        if (_path is null || !File.Exists(_path)) return;
        try
        {
            File.Delete(_path);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            AclLog.ResetNotRemoved(logger, _path, ex.Message);
        }
    }
}
