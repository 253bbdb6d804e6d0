using System.Text.Json;

namespace Consul.Fast.Tests.Harness;

/// <summary>Watches a service's health with a loop of blocking queries, each using the index of the previous response.</summary>
internal sealed class HealthFollower : IDisposable
{
    private readonly Api _api;
    private readonly string _path;
    private volatile string _last = "";
    private volatile bool _isStopped;
    private int _failures;

    public HealthFollower(Api api, string service)
    {
        _api = api;
        _path = $"/v1/health/service/{service}";
        _ = Task.Run(RunAsync);
    }

    /// <summary>The number of failed requests so far.</summary>
    public int Failures => Volatile.Read(ref _failures);

    /// <summary>
    /// Waits until the latest response shows these instances, each as <c>node:port:status</c> with the worst status of its checks.
    /// </summary>
    public async Task SeesAsync(params string[] instances)
    {
        string expected = string.Join(' ', instances);
        try
        {
            await Until.True(() => _last == expected, $"the instances '{expected}'");
        }
        catch (TimeoutException ex)
        {
            throw new TimeoutException($"{ex.Message}; seen were '{_last}'", ex);
        }
    }

    public void Dispose() => _isStopped = true;

    private async Task RunAsync()
    {
        ulong index = 1;
        while (!_isStopped)
        {
            try
            {
                AgentResponse response = await _api.Get($"{_path}?index={index}&wait=5s");
                if (response.Status == 200)
                {
                    // Reset the index if it went backwards.
                    index = response.Index < index ? 1 : response.Index;
                    _last = Describe(response.Json);
                    continue;
                }
            }
            catch (Exception exception) when (exception is HttpRequestException or ObjectDisposedException or OperationCanceledException)
            {
                if (_isStopped) return;
            }

            Interlocked.Increment(ref _failures);
            await Task.Delay(50);
        }
    }

    private static string Describe(JsonElement instances) => string.Join(' ', instances.EnumerateArray().Select(static instance =>
        $"{instance.GetProperty("Node").GetProperty("Node")}:{instance.GetProperty("Service").GetProperty("Port")}:{Status(instance)}"));

    private static string Status(JsonElement instance) => instance.GetProperty("Checks").EnumerateArray()
        .Any(static check => check.GetProperty("Status").GetString() != "passing") ? "failing" : "passing";
}
