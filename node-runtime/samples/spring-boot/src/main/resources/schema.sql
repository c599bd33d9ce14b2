create table if not exists booking (
  position bigint generated always as identity primary key,
  -- null: the sum of blocks that no node had any more
  transaction_id char(64),
  height bigint not null,
  amount bigint not null,
  reference varchar(140)
);
create table if not exists progress (id int primary key, checkpoint varchar(8000) not null);
insert into progress select 1, '0' where not exists (select * from progress);
