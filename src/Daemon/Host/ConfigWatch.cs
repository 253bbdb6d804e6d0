using System.Security.Cryptography;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Tasks;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>
/// Reloads the configuration when its files change. Files are compared by content, so that a retargeted symlink is detected. A change must
/// be stable for two consecutive polls, because several files often change together.
/// </summary>
internal sealed class ConfigWatch : IDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly IReadOnlyList<string> _paths;
    private readonly Func<Task<string?>> _reload;
    private readonly ILogger _logger;
    private readonly ITimer _timer;
    private volatile bool _isDisposed;
    private string _loaded;
    private string _seen;

    /// <param name="paths">The configuration files and directories.</param>
    /// <param name="reload">Reloads the configuration and returns the error, or null on success.</param>
    public ConfigWatch(IReadOnlyList<string> paths, Func<Task<string?>> reload, TimeProvider time, ILogger logger)
    {
        _paths = paths;
        _reload = reload;
        _logger = logger;
        _loaded = _seen = Fingerprint();
        var poll = new CoalescedWork(ConfigFileQueue.Shared, Poll);
        _timer = time.CreateTimer(_ => poll.Request(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Starts polling. Changes since the construction cause a reload too.</summary>
    public void Start() => _timer.Change(s_interval, s_interval);

    public void Dispose()
    {
        _isDisposed = true;
        _timer.Dispose();
    }

    private void Poll()
    {
        if (_isDisposed) return;
        string files = Fingerprint();
        bool isSettled = files == _seen;
        _seen = files;
        if (!isSettled || files == _loaded) return;
        // A rejected configuration is not retried until the files change again.
        _loaded = files;
        _ = ReloadAsync();
    }

    private async Task ReloadAsync()
    {
        _logger.ConfigFilesChanged();
        try
        {
            if (await _reload() is { } error) _logger.ReloadFailed(error);
        }
        catch (Exception ex)
        {
            if (!_isDisposed) BackgroundTask.LogFailure(_logger, ex, "automatic configuration reload");
        }
    }

    private string Fingerprint()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (string path in _paths)
        {
            try
            {
                IEnumerable<string> files = Directory.Exists(path) ? Directory.EnumerateFiles(path).Order(StringComparer.Ordinal) : [path];
                foreach (string file in files.Where(static each => Path.GetExtension(each) is ".hcl" or ".json"))
                {
                    hash.AppendData(SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(file)));
                    hash.AppendData(SHA256.HashData(File.ReadAllBytes(file)));
                }
            }
            catch (Exception ex) when (GoErrors.IsFileError(ex))
            {
                // The files may be in the middle of an update. If the error persists, the reload reports it.
                hash.AppendData([0]);
            }
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }
}
