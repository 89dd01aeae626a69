using ActorBroker.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Actors.Controller;

public sealed class VotersFileTests() : TestKit(
    ConfigurationFactory.ParseString("akka.test.single-expect-default = 30s").WithFallback(Reference.Document.Akka))
{
    private const string Folder = "metadata";

    private static readonly string FilePath = Path.Combine(Folder, VotersFile.FileName);
    private static readonly RecordedVoters Voters = new([new(new(2), "b2", 4053)], [], new(new(1), new(7)));

    private readonly InMemoryFileSystem _disk = new(TimeProvider.System);
    private readonly LogLines _log = new();

    [Fact]
    public async Task The_voters_are_stored_once_the_file_is_no_longer_in_use()
    {
        var files = new WindowsFileSystem(_disk);
        files.Hold(FilePath);
        var actor = Sys.ActorOf(VotersFile.Props(new KnownVoters(new(1), []), files, Folder, _log));
        actor.Tell(MetadataImage.Empty.Apply(new MetadataEvent.VotersRecorded(Voters)));
        await AwaitAssertAsync(() => Assert.True(_log.Has("is in use")));

        files.ReleaseAll();
        await AwaitAssertAsync(() => Assert.Equal(Voters.At, VotersFile.Read(_disk, Folder, _log).At));
    }

    [Fact]
    public async Task The_voters_are_stored_once_the_disk_is_no_longer_full()
    {
        var files = new FaultyFileSystem(_disk) { FreeBytes = 0 };
        var actor = Sys.ActorOf(VotersFile.Props(new KnownVoters(new(1), []), files, Folder, _log));
        actor.Tell(MetadataImage.Empty.Apply(new MetadataEvent.VotersRecorded(Voters)));
        await AwaitAssertAsync(() => Assert.True(_log.Has("No space left")));

        files.FreeBytes = long.MaxValue;
        await AwaitAssertAsync(() => Assert.Equal(Voters.At, VotersFile.Read(_disk, Folder, _log).At));
    }

    [Fact]
    public void A_file_that_is_in_use_is_not_mistaken_for_an_empty_list()
    {
        _disk.CreateDirectory(Folder);
        VotersFile.Write(_disk, Folder, Voters);
        var files = new FaultyFileSystem(_disk);
        files.WatchReads(path => throw SharingViolations.InUse(path));
        Assert.Throws<LogStorageException>(() => VotersFile.Read(files, Folder, _log));
    }
}
