using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Accounts;

/// <summary>The messages, events and snapshots of accounts. <see cref="JsonMessages"/> serializes them.</summary>
public interface IAccountMessage;

/// <summary>A command that is answered by a <see cref="Balance"/>. The sender repeats it until then, and the id makes that
/// harmless.</summary>
public sealed record Deposit(string Account, string Id, long Cents) : IAccountMessage;

public sealed record GetBalance(string Account) : IAccountMessage;

public sealed record Balance(long Cents) : IAccountMessage;

public sealed record Deposited(string Id, long Cents) : IAccountMessage;

public sealed record AccountState(long Cents, string[] Deposits) : IAccountMessage;

/// <summary>An ordinary persistent actor: nothing in it knows the journal.</summary>
public sealed class Account : ReceivePersistentActor
{
    private const int EventsPerSnapshot = 20;

    private HashSet<string> _deposits = [];
    private long _cents;

    public Account(string name)
    {
        PersistenceId = $"account-{name}";
        Recover<Deposited>(Apply);
        Recover<SnapshotOffer>(offer =>
        {
            var state = (AccountState)offer.Snapshot;
            _cents = state.Cents;
            _deposits = [.. state.Deposits];
        });
        Command<Deposit>(deposit => _deposits.Contains(deposit.Id), _ => Sender.Tell(new Balance(_cents)));
        Command<Deposit>(deposit => Persist(new Deposited(deposit.Id, deposit.Cents), deposited =>
        {
            Apply(deposited);
            Sender.Tell(new Balance(_cents));
            if (LastSequenceNr % EventsPerSnapshot == 0) SaveSnapshot(new AccountState(_cents, [.. _deposits]));
        }));
        Command<GetBalance>(_ => Sender.Tell(new Balance(_cents)));
        Command<SaveSnapshotSuccess>(saved => DeleteSnapshots(new(saved.Metadata.SequenceNr - 1)));
        Command<DeleteSnapshotsSuccess>(_ => { });
    }

    public override string PersistenceId { get; }

    private void Apply(Deposited deposited)
    {
        _deposits.Add(deposited.Id);
        _cents += deposited.Cents;
    }
}

/// <summary>Gives deposits the tag by which the projection finds them.</summary>
public sealed class DepositTagger : IWriteEventAdapter
{
    public const string Tag = "deposit";

    public string Manifest(object evt) => "";

    public object ToJournal(object evt) => new Tagged(evt, [Tag]);
}
