namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>The manual's ordinary load: 200 key reads, 50 health lookups, 30 key writes and 10 registrations a second.</summary>
internal sealed class MixedWorkload(BenchTarget target, BenchData data) : RequestWorkload(target, data)
{
    public const int OrdinaryRate = 290;

    /// <summary>A tenth of a second: <c>r</c> reads a key, <c>w</c> writes one, <c>h</c> reads health and <c>s</c> registers.</summary>
    private const string Cycle = "rrhrrwrrhrrrsrrhrrwrrhrrrwrrh";

    public override string Title => "mixed requests";

    protected override string[] Resources => ["key", "node", "service"];

    protected override bool WritesKeys => true;

    protected override async Task CreateDataAsync()
    {
        await Requests.PrepareKeyWritesAsync();
        await Requests.RegisterInstancesAsync();
    }

    protected override BenchExchange CreateExchange(int connection)
    {
        BenchExchange read = Repeat(connection, Requests.EncodeKeyRead());
        BenchExchange write = Repeat(connection, Requests.CreateKeyWrites(connection));
        BenchExchange health = Repeat(connection, Requests.EncodeHealthRead(), needsResult: true);
        BenchExchange register = Repeat(connection, Requests.CreateRegistrations(connection));
        // Each connection goes through the whole cycle, so the proportions hold even if connections differ in speed.
        long turn = connection;
        return cancellation =>
            (Cycle[(int)(turn++ % Cycle.Length)] switch { 'r' => read, 'w' => write, 'h' => health, _ => register })(cancellation);
    }
}
