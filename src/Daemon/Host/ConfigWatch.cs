using System.Security.Cryptography;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Host;

/// <summary>
/// Reloads the configuration when its files change. Files are compared by what they hold, so that links which change their target count,
/// and a change has to look the same twice: several files often change together.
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

    /// <param name="paths">The files and directories of the configuration.</param>
    /// <param name="reload">Gives the reason of a refusal, or null.</param>
    public ConfigWatch(IReadOnlyList<string> paths, Func<Task<string?>> reload, TimeProvider time, ILogger logger)
    {
        _paths = paths;
        _reload = reload;
        _logger = logger;
        _loaded = _seen = Fingerprint();
        var look = new CoalescedWork(ConfigFileQueue.Shared, Look);
        _timer = time.CreateTimer(_ => look.Request(), null, s_interval, s_interval);
    }

    public void Dispose()
    {
        _isDisposed = true;
        _timer.Dispose();
    }

    private void Look()
    {
        if (_isDisposed) return;
        string files = Fingerprint();
        bool isSettled = files == _seen;
        _seen = files;
        if (!isSettled || files == _loaded) return;
        // A refused one is not tried again before it changes.
        _loaded = files;
        _ = ReloadAsync();
    }

    private async Task ReloadAsync()
    {
        _logger.ConfigFilesChanged();
        if (await _reload() is { } refused) _logger.ReloadFailed(refused);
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
            catch (Exception fault) when (GoErrors.IsFileFault(fault))
            {
                // In the middle of a change; once it lasts, the reload says what is wrong.
                hash.AppendData([0]);
            }
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }
}
