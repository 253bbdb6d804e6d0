using System.Globalization;
using Consul.Fast.Net;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Server.Acl;

/// <summary>
/// The file in the leader's data directory that allows another first token: it holds the index of the last one, which only who reads
/// the error of a refused run and can write to the disk can put there.
/// </summary>
/// <param name="directory">Empty where there is no data directory, and so no reset.</param>
internal sealed class BootstrapReset(string directory, ILogger logger)
{
    public const string FileName = "acl-bootstrap-reset";

    private readonly string? _path = directory.Length == 0 ? null : Path.Combine(directory, FileName);

    private readonly WorkQueue _files = new("acl-bootstrap");

    /// <summary>The index in the file; 0 without one that can be read.</summary>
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
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            AclLog.ResetUnreadable(logger, _path, fault.Message);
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
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            AclLog.ResetNotRemoved(logger, _path, fault.Message);
        }
    }
}
