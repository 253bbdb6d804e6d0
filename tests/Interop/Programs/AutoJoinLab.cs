using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Consul.Fast.Daemon.Tests.AutoJoin;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>A cloud API and agents in an isolated network. Every endpoint override of the agents points to that API.</summary>
internal sealed class AutoJoinLab : IDisposable
{
    private readonly SecuredCluster _programs = new();
    private readonly TcpListener _relay = new(IPAddress.Loopback, 0);
    private readonly Uri _api;
    private readonly HttpClient _http;

    /// <param name="api">The API's address in the isolated network.</param>
    /// <param name="tls">The TLS settings of the requests that prepare the API's data.</param>
    public AutoJoinLab(string api, SslClientAuthenticationOptions tls)
    {
        _api = new Uri(api);
        _relay.Start();
        _ = RelayAsync();
        RelayUrl = $"{_api.Scheme}://{_relay.LocalEndpoint}";
        Fixture = new CloudFixture(RelayUrl);
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, SslOptions = tls })
        {
            BaseAddress = new Uri(RelayUrl),
            Timeout = SecuredCluster.Deadline,
        };
    }

    /// <summary>The API's address in the isolated network.</summary>
    public string ApiUrl => _api.OriginalString;

    /// <summary>The API's address for the test process.</summary>
    public string RelayUrl { get; }

    /// <summary>Resolves entries in the test process, without joining the results.</summary>
    public CloudFixture Fixture { get; }

    public Task StartNetworkAsync() => _programs.Network.ConfigureAsync([]);

    public void StartProgram(string name, params string[] arguments) =>
        _programs.AddProgram(name).Start([PeerProgram.Locate(name), .. arguments]);

    /// <summary>Starts an agent with the default ports on its own loopback address.</summary>
    public RunningProgram StartAgent(string name, string address, params string[] flags) => StartCommand(
        name,
        [
            "agent", $"-node={name}", $"-bind={address}", $"-client={address}", "-data-dir=data", "-retry-interval=500ms",
            "-retry-interval-wan=500ms", .. flags,
        ]);

    /// <summary>Starts a command of the binary under test.</summary>
    public RunningProgram StartCommand(string name, string[] arguments)
    {
        RunningProgram program = _programs.AddProgram(name);
        Dictionary<string, string> variables = CloudFixture.CreateOverrides(ApiUrl, program.Folder);
        program.Start(["env", .. variables.Select(static variable => $"{variable.Key}={variable.Value}"), ProgramFile.FullPath, .. arguments]);
        return program;
    }

    /// <summary>Returns a client for the HTTP API of an agent.</summary>
    public IsolatedApi CreateApi(string address) => _programs.CreateApi($"http://{address}:8500");

    /// <summary>Waits until an agent lists exactly the given members.</summary>
    public Task WaitForMembersAsync(string address, string query, string names)
    {
        IsolatedApi api = CreateApi(address);
        return _programs.WaitAsync(
            async () => string.Join(' ', (await api.ReadAsync($"/v1/agent/members?{query}")).EnumerateArray()
                .Select(static member => member.GetProperty("Name").GetString()).Order(StringComparer.Ordinal)),
            names, $"the members of {address}");
    }

    public Task WaitAsync(Func<Task<bool>> condition, string what) => _programs.WaitAsync(condition, what);

    /// <summary>Sends a request to the API and returns the response body. Throws unless the request succeeds.</summary>
    public async Task<string> SendAsync(HttpMethod method, string path, string type, string body, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, path) { Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body)) };
        request.Content.Headers.ContentType = new(type);
        foreach ((string name, string value) in headers) request.Headers.TryAddWithoutValidation(name, value);
        using HttpResponseMessage response = await _http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : throw new HttpRequestException($"{method} {path}: {response.StatusCode} {text}");
    }

    public void Dispose()
    {
        _http.Dispose();
        _relay.Dispose();
        _programs.Dispose();
        Fixture.Dispose();
    }

    private async Task RelayAsync()
    {
        try
        {
            while (true) _ = ForwardAsync(await _relay.AcceptTcpClientAsync());
        }
        catch (Exception ex) when (ex is SocketException or InvalidOperationException)
        {
            // The test has ended.
        }
    }

    private async Task ForwardAsync(TcpClient client)
    {
        using (client)
        {
            try
            {
                await using Stream inner = await _programs.Network.ConnectAsync(_api.Host, _api.Port);
                NetworkStream outer = client.GetStream();
                await Task.WhenAny(inner.CopyToAsync(outer), outer.CopyToAsync(inner));
            }
            catch (SocketException)
            {
                // The API is still starting. The caller sees a closed connection.
            }
        }
    }
}
