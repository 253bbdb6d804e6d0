using System.Buffers;
using Consul.Fast.Consensus;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Timers;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tests.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Interop.Tests.State;

/// <summary>
/// Runs the Consul.Fast FSM side by side with Consul's. Each command is applied to both and must return the same result. At the end, both
/// must contain the same records and rows.
/// </summary>
internal sealed class StateModel : IDisposable
{
    private readonly TimerWheel _timers = new(TimeProvider.System);
    private readonly PeerStateMachine _theirs = new();
    private StateStore _ours;

    public StateModel() => _ours = new StateStore(new WatchHub(_timers), TimeProvider.System);

    /// <summary>The index of the last applied entry.</summary>
    public ulong Index { get; private set; }

    /// <summary>The number of commands that both FSMs rejected.</summary>
    public int Rejected { get; private set; }

    public ulong IndexOf(string row) => _ours.Current.IndexOf(row);

    /// <param name="anyError">Allows the error messages to differ.</param>
    /// <returns>The result, which both FSMs agree on.</returns>
    public string Apply<T>(CommandType type, T request, Action<MsgPackWriter, T> write, bool anyError = false)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write([(byte)type]);
        write(new MsgPackWriter(output), request);
        return Apply(output.WrittenSpan.ToArray(), anyError: anyError);
    }

    public string Apply(byte[] data, byte[]? extensions = null, ulong term = 1, bool anyError = false)
    {
        var entry = new LogEntry(++Index, term, EntryType.Command, data, extensions);
        string theirs = _theirs.Apply(entry);
        string ours = ResultText.Apply(_ours, entry);
        if (theirs != ours && !(anyError && ResultText.AreRejections(theirs, ours)))
            Assert.Fail($"entry {Index}\ntheirs {theirs}\nours   {ours}\n{Convert.ToHexString(data)}");
        if (ResultText.IsRejection(theirs)) Rejected++;
        return theirs;
    }

    /// <summary>Compares all records, then restores each FSM from the other's snapshot.</summary>
    public void Exchange()
    {
        byte[] theirs = _theirs.Save();
        using var ours = new MemoryStream();
        _ours.Capture().WriteTo(ours, CancellationToken.None);
        Assert.Equal(StateStreamText.Format(theirs), StateStreamText.Format(ours.ToArray()));
        _theirs.Restore(ours.ToArray());
        _ours = new StateStore(new WatchHub(_timers), TimeProvider.System);
        _ours.Restore(new MemoryStream(theirs));
    }

    public void Dispose()
    {
        _theirs.Dispose();
        _timers.Dispose();
    }
}
