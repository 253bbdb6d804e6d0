using System.Text;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Each connection has a session, which acquires and releases its own key. Each of the two counts as a request.</summary>
internal sealed class LockWorkload(BenchTarget target, BenchData data) : RequestWorkload(target, data)
{
    private readonly List<string> _sessions = [];

    public override string Title => "acquiring and releasing locks";

    protected override string[] Resources => ["key", "node", "session"];

    protected override bool WritesKeys => true;

    protected override Task CreateDataAsync() => Requests.RegisterAsync(0, service: null);

    protected override async Task ConnectAsync(int count, CancellationToken cancellation)
    {
        byte[] session = Encoding.UTF8.GetBytes($$"""{"Node":"{{Requests.GetNode(0)}}","Checks":[],"NodeChecks":[],"LockDelay":"0s"}""");
        while (_sessions.Count < count)
        {
            cancellation.ThrowIfCancellationRequested();
            Reply reply = await Target.SendAsync(HttpMethod.Put, "/v1/session/create", body: session).WaitAsync(cancellation);
            _sessions.Add(BenchTarget.Parse(reply, "create a session", static root => root.Text("ID")));
        }

        await base.ConnectAsync(count, cancellation);
    }

    protected override BenchExchange CreateExchange(int connection)
    {
        BenchExchange acquire = Create("acquire"), release = Create("release");
        bool isHeld = false;
        return async cancellation =>
        {
            // After a failure, the lock's state is unknown. Acquiring succeeds in both states.
            (bool releases, isHeld) = (isHeld, false);
            string? rejection = await (releases ? release : acquire)(cancellation);
            isHeld = !releases && rejection is null;
            return rejection;
        };

        BenchExchange Create(string operation) => Repeat(
            connection, Requests.EncodeKeyWrite(connection, "00", new QueryText().Add(operation, _sessions[connection]), []),
            needsResult: true);
    }
}
