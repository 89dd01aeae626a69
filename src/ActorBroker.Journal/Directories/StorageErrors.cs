using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Directories;

/// <summary>Turns the operating system's errors into ones that name the work and its directory.</summary>
internal static class StorageErrors
{
    /// <param name="doing">The start of the message, such as "Listing".</param>
    /// <exception cref="LogStorageException">The work has failed because of the disk.</exception>
    public static void Wrap(string doing, string path, Action work)
    {
        try
        {
            work();
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e))
        {
            throw LogStorageException.From(e, path, doing);
        }
    }
}
