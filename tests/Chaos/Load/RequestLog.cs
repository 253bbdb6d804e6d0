using System.Globalization;
using Consul.Fast.Chaos.Tests.Lab;

namespace Consul.Fast.Chaos.Tests.Load;

/// <summary>Logs every request of a run with its timing, server and response, for debugging. Thread safe.</summary>
internal sealed class RequestLog : IDisposable
{
    private const int LongestResponse = 120;
    private readonly Lock _gate = new();
    private readonly StreamWriter _file;

    public RequestLog(string path) => _file = new StreamWriter(path);

    /// <param name="number">The client number.</param>
    /// <param name="request">Method, path and value.</param>
    public async Task<Reply> Create(int number, LabHttp server, string request, Task<Reply> reply)
    {
        DateTime begin = DateTime.UtcNow;
        Reply response = await reply;
        string text = response.ToString().Trim().ReplaceLineEndings(" ");
        if (text.Length > LongestResponse) text = text[..LongestResponse];
        lock (_gate)
        {
            _file.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{begin:HH:mm:ss.ffffff} {DateTime.UtcNow:HH:mm:ss.ffffff} client {number} at {server.Address}: {request} -> {text}"));
        }

        return response;
    }

    public void Dispose()
    {
        lock (_gate) _file.Dispose();
    }
}
