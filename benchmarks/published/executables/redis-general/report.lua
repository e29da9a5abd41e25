-- Counts the numbers of a range that are still free.
local free = 0
for number = 1, 20000 do
    free = free + 1 - redis.call("SISMEMBER", KEYS[1], number)
end
return free
